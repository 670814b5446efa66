/** Words what a run says about the engine's steps. */

import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { type Selection } from "../engineCommand";
import { asThisRun } from "../overrides";

/**
 * `fleet up` and the workflow give the engine this many slots. Its default is four for each core, and a command takes
 * one.
 */
export const PARALLELISM = { PULUMI_PARALLEL: "1024" } as const;

const SHOWN_HOSTS = 20;

export function slowedText(slots: number): string {
  return (
    `hosts are waiting for Pulumi, which runs ${slots === 1 ? "1 step" : `${slots} steps`} at a time, so this run is slower than it could be: ` +
    `use \`npx fleet up\`, or raise --parallel or PULUMI_PARALLEL to ${PARALLELISM.PULUMI_PARALLEL}`
  );
}

/** A command that is at work on its host. */
export interface RunningCommand {
  readonly host: string;
  readonly phase: string;
}

/**
 * Says which hosts were at work when the run was interrupted.
 * @param up the command that continues the run, without its overrides and its limit
 */
export function interruptedText(
  running: readonly RunningCommand[],
  up: string,
  selection?: Selection,
): string {
  const phases = groupBy(
    running,
    ({ phase }) => phase,
    ([{ phase }], members) =>
      `${hostList(
        members.map(({ host }) => host),
        SHOWN_HOSTS,
      )} (${phase})`,
  );
  const hosts =
    phases.length === 0
      ? "while no host was at work"
      : `while these hosts were still finishing, which they do by themselves: ${phases.join("; ")}`;
  return `interrupted ${hosts}. To do the rest, run: ${asThisRun(up, selection)}`;
}
