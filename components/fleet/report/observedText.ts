/** Words the stalls and the memory shortages that the observer has recorded. Pure. */

import { describeAge } from "../../shared/age";
import { type Frame, type Shortage, type Stall } from "../../host/facts/observed";
import { size } from "./amounts";
import { minute } from "./text";

const SHOWN_TREES = 3;

const describeFrame = ({ function: name, file, line }: Frame): string =>
  file === undefined ? name : `${name} (${file}:${line})`;

/** Names the program's innermost function, and the library function that it has called. */
function describeStack(stack: readonly Frame[]): string {
  const own = stack.findIndex(({ file }) => file !== undefined);
  return stack
    .slice(0, Math.max(own, 0) + 1)
    .reverse()
    .map(describeFrame)
    .join(" in ");
}

export function describePlace({ cause, stack, thread, threadStack }: Stall): string {
  const other = `the thread ${thread} in ${describeStack(threadStack)}`;
  if (cause === "starved") return `starved by ${other}`;
  if (cause === "frozen") return "the process did not run; the machine was frozen or overloaded";
  if (stack.length === 0) return "no place was seen";
  if (cause === "unseen")
    return `nothing was seen while C code held the GIL; it returned to ${describeStack(stack)}`;
  return `${describeStack(stack)}${thread === "" ? "" : `, beside ${other}`}`;
}

/** @param release names the release under which the place was first seen */
export function describeStall(stall: Stall, release: string | undefined): string {
  const { program, count, longestSeconds, seconds, lasts, fatalAt } = stall;
  const length = (time: number) => (time < 600 ? `${time} s` : describeAge(time));
  const parts = [
    `the ${program === "loop" ? "training loop" : "daemon"} stalled`,
    count === 1 ? " once in 24 h, for " : ` ${count} times in 24 h, at most `,
    length(longestSeconds),
    release === undefined ? "" : `, since ${release}`,
    `: ${describePlace(stall)}`,
    lasts ? `; it is stalled now, after ${length(seconds)}` : "",
    fatalAt === undefined ? "" : `; the process ended there at ${minute(fatalAt)}`,
  ];
  return parts.join("");
}

/** Lists the stack that holds the loop up, innermost frame first. */
export const stackLines = ({ cause, stack, threadStack }: Stall): string[] =>
  (cause === "starved" ? threadStack : stack).map(describeFrame);

const OUTCOMES: Readonly<Record<Shortage["outcome"], string>> = {
  lasts: ", and still is; the largest",
  eased: "; the largest",
  kill: ", before a kill for lack of memory; the suspects",
  reboot: ", before a reboot; the suspects",
  exit: ", before the daemon ended; the suspects",
};

export function describeShortage({ at, percent, totalBytes, outcome, trees }: Shortage): string {
  const largest = trees.slice(0, SHOWN_TREES).map(({ name, bytes, processes }) => {
    return `${name} ${size(bytes)}${processes > 1 ? ` in ${processes} processes` : ""}`;
  });
  return `memory was ${percent} % full (of ${size(totalBytes)}) at ${minute(at)}${OUTCOMES[outcome]}: ${largest.join(", ")}`;
}
