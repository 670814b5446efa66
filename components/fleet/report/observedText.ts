/** Words the stalls and the memory shortages that the observer has recorded. Pure. */

import { type Frame, type Shortage, type Stall } from "../../host/facts/observed";
import { describeAge } from "../../shared/age";
import { size } from "../common/amounts";
import { minute } from "./text";

const SHOWN_TREES = 3;

const describeFrame = ({ function: name, file, line }: Frame): string =>
  file === undefined ? name : `${name} (${file}:${line})`;

/**
 * Names a function and its call, and then where the stack ends: the program's innermost function and the library's.
 * @param named the index of the first function; by default that of the program's innermost one
 */
function describeStack(stack: readonly Frame[], named?: number): string {
  const innermost = Math.max(
    stack.findIndex(({ file }) => file !== undefined),
    0,
  );
  const first = named ?? innermost;
  const chain = (outer: number, inner = 0) =>
    stack
      .slice(inner, outer + 1)
      .reverse()
      .map(describeFrame)
      .join(" in ");
  if (first - innermost <= 2) return chain(first);
  return `${chain(first, first - 1)}, down to ${chain(innermost)}`;
}

export function describePlace({
  cause,
  stack,
  thread,
  threadStack,
  named,
  percent,
}: Stall): string {
  if (cause === "frozen") return "the process did not run; the machine was frozen or overloaded";
  if (cause === "pool")
    return threadStack.length === 0
      ? "its default thread pool was full, and no function stood out"
      : `its default thread pool was full, ${percent} % of it with ${describeStack(threadStack, named)}`;
  if (cause === "starved")
    return `starved by the thread ${thread}${threadStack.length === 0 ? "" : ` in ${describeStack(threadStack, named)}`}`;
  if (stack.length === 0) return "no place was seen";
  const place = describeStack(stack, named);
  if (cause === "unseen")
    return `nothing was seen while C code held the GIL; it returned to ${place}`;
  if (threadStack.length === 0) return place;
  return `${place}, beside the thread ${thread} in ${describeStack(threadStack)}`;
}

/**
 * @param stall has `isEarlier` if the place has not stalled under the running release
 * @param release names the release under which the place was first seen
 */
export function describeStall(
  stall: Stall & { readonly isEarlier?: boolean },
  release: string | undefined,
): string {
  const { program, count, longestSeconds, at, seconds, lasts, fatalAt, isEarlier } = stall;
  const length = (time: number) => (time < 600 ? `${time} s` : describeAge(time));
  const last =
    count === 1 ? `; at ${minute(at)}` : `; last at ${minute(at)}, for ${length(seconds)}`;
  const parts = [
    isEarlier ? "before the running release, " : "",
    `the ${program === "loop" ? "training loop" : "daemon"} stalled`,
    count === 1 ? " once in 24 h, for " : ` ${count} times in 24 h, at most `,
    length(longestSeconds),
    release === undefined ? "" : `, since ${release}`,
    `: ${describePlace(stall)}`,
    lasts ? `; it is stalled now, after ${length(seconds)}` : last,
    fatalAt === undefined ? "" : `; the process ended there at ${minute(fatalAt)}`,
  ];
  return parts.join("");
}

/** Lists the stack that holds the loop up, innermost frame first. */
export const stackLines = ({ cause, stack, threadStack }: Stall): string[] =>
  (cause === "starved" || cause === "pool" ? threadStack : stack).map(describeFrame);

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
