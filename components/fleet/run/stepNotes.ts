/** Words what a run says about the engine's steps. */

import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { type Selection } from "../common/engineCommand";
import { asThisRun, withFlags } from "../common/overrides";
import { asText, renderNext } from "../next/render";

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

/** The official providers abort no request, so Pulumi can take long to end after Ctrl-C. */
export const WAITING_FOR_PULUMI =
  "waiting for Pulumi to finish its open requests and save the state; a second Ctrl-C ends it at once";

/** Pulumi shows this as the error of each step that was open at Ctrl-C. */
export const STEP_INTERRUPTED =
  "the run was interrupted; a command that has begun on the host finishes by itself";

/**
 * Says which hosts were at work when the run was interrupted, and how to go on.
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
  return ending(`Interrupted ${hosts}.`, "to do the rest", withFlags(asThisRun(up, selection)));
}

/** Says that Ctrl-C has ended a command before it changed anything. */
export const interruptedPreviewText = (command: string): string =>
  ending("Interrupted during the plan; nothing was changed.", "to begin again", command);

function ending(verdict: string, advice: string, command: string): string {
  const step = { advice, command, effect: "changes", urgency: "code" } as const;
  return [verdict, ...renderNext([step], asText(Infinity))].join("\n");
}
