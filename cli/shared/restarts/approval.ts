/** Shows the plan and asks before a command acts, and handles Ctrl-C after that. */

import { canAsk, confirm } from "../terminal/confirm";
import { type OperateOptions } from "./options";
import { type HostResult, INTERRUPTED, renderResults } from "./results";

/**
 * Shows the plan, and asks if it changes anything.
 * @param verb what is done to a planned host, such as `restart`
 * @param voters a shortened row still names these hosts
 */
export async function approve(
  verb: string,
  plan: readonly HostResult[],
  { yes = false, json = false, dryRun = false }: OperateOptions,
  voters?: readonly string[],
): Promise<boolean> {
  const count = plan.filter(({ outcome }) => outcome === "planned").length;
  const asks = count > 0 && !yes && !dryRun && canAsk();
  if (!json) process.stdout.write(renderResults(plan, voters, verb));
  else if (asks) process.stderr.write(renderResults(plan, voters, verb));
  if (count === 0 || dryRun) return false;
  if (yes) return true;
  const question = `${verb} ${count === 1 ? "1 host" : `${count} hosts`}?`;
  if (asks && (await confirm(question.charAt(0).toUpperCase() + question.slice(1)))) return true;
  process.stderr.write(`fleet: nothing was changed${asks ? "" : "; --yes carries out the plan"}\n`);
  return false;
}

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** Where `sh` is bash, as on macOS, one Ctrl-C arrives twice within this time: from the terminal, and from npx. */
const ECHO_MILLISECONDS = 200;

/**
 * Runs work that the first Ctrl-C asks to stop. The second ends the process, which is safe too: a host's agent finishes
 * its phase without the connection.
 * @param notice printed at the first one
 * @param endsAt the number of the signal that ends the process, if that is not the second
 */
export async function interruptibly<T>(
  notice: string,
  work: (signal: AbortSignal) => Promise<T>,
  endsAt = 2,
): Promise<T> {
  const controller = new AbortController();
  let [signals, lastAt] = [0, -Infinity];
  const onSignal = (): void => {
    if (process.stdin.isTTY && Date.now() - lastAt < ECHO_MILLISECONDS) return;
    lastAt = Date.now();
    if (++signals >= endsAt) process.exit(INTERRUPTED);
    if (controller.signal.aborted) return;
    process.stderr.write(`\nfleet: ${notice}\n`);
    controller.abort();
  };
  for (const signal of SIGNALS) process.on(signal, onSignal);
  try {
    return await work(controller.signal);
  } finally {
    for (const signal of SIGNALS) process.off(signal, onSignal);
  }
}
