/** What a run says about the engine's steps. Pure. */

import { groupBy } from "./groupBy";
import { hostList } from "./hostList";

/** Slots for `fleet up` and the workflow. Pulumi's default is four for each core, and a host's command takes one. */
export const PARALLELISM = { PULUMI_PARALLEL: "1024" } as const;

const SHOWN_HOSTS = 20;

export function slowedText(slots: number): string {
  return (
    `hosts are waiting for Pulumi, which runs ${slots === 1 ? "1 step" : `${slots} steps`} at a time, so this run is slower than it could be: ` +
    `use \`npx fleet up\`, or raise --parallel or PULUMI_PARALLEL to ${PARALLELISM.PULUMI_PARALLEL}`
  );
}

/** @param running the commands that are at work on hosts */
export function interruptedText(
  running: readonly { readonly host: string; readonly phase: string }[],
  stack: string,
): string {
  const phases = groupBy(
    running,
    ({ phase }) => phase,
    ([{ phase }], members) => `${hostList(members.map(({ host }) => host), SHOWN_HOSTS)} (${phase})`,
  );
  return (
    `interrupted; still finishing without this run: ${phases.join("; ")}. No other command begins. ` +
    `Next: \`npx fleet status --stack ${stack}\` shows the hosts, and \`npx fleet up --stack ${stack}\` does the rest`
  );
}
