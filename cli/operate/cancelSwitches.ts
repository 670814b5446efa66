/** Cancels the switches that busy workers would make by themselves, as the first step of a rollback. */

import { type PendingRequest } from "../../components/busy/request";
import { isArmed, targetOf } from "../../components/host/facts/pending";
import { sshConnector } from "../../components/host/sshConnector";
import { type HostSelection, type Reached, runAgent } from "./hostSelection";
import { type HostResult, resultOf } from "./results";

const CANCEL: PendingRequest = { action: "cancel" };

export const hasPendingSwitch = ({ facts }: Reached): boolean => isArmed(facts.pendingSwitch);

const switchOf = ({ facts: { pendingSwitch } }: Reached): string =>
  `its pending switch${pendingSwitch ? ` to ${targetOf(pendingSwitch)}` : ""}`;

export const plannedCancel = (one: Reached): HostResult => ({
  host: one.host.name,
  outcome: "planned",
  detail: `only cancels ${switchOf(one)}`,
});

export async function cancelSwitches(
  { settings }: HostSelection,
  hosts: readonly Reached[],
): Promise<HostResult[]> {
  if (hosts.length === 0) return [];
  const connector = sshConnector(settings.probeParallel);
  const cancel = async (one: Reached): Promise<HostResult> => {
    const { host, facts } = one;
    const result = await runAgent(host, facts, "pending", CANCEL, connector);
    const ended = resultOf(host.name, result, `${switchOf(one)} is cancelled`);
    if (result.kind === "lost" || ended.outcome !== "done")
      return { ...ended, detail: `${switchOf(one)} could not be cancelled: ${ended.detail}` };
    // During a switch, `current` is the new release already.
    if (result.verdict.release === facts.release.good) return ended;
    const detail = `it has switched meanwhile; run fleet rollback ${host.name}`;
    return { ...ended, outcome: "failed", detail };
  };
  return Promise.all(hosts.map(cancel)).finally(() => connector.close());
}

/** Names the workers that may have a pending switch which this command cannot see. */
export function unseenSwitches(
  { settings, plan }: HostSelection,
  reached: readonly Reached[],
  unusable: readonly HostResult[],
): string[] {
  if (settings.busyWorkers !== "drain" && !reached.some(hasPendingSwitch)) return [];
  const names = unusable
    .filter(
      ({ host, outcome }) => outcome === "unreachable" && !plan.voters.declared.includes(host),
    )
    .map(({ host }) => host);
  if (names.length === 0) return [];
  return [
    `A switch may still be pending on ${names.join(", ")}, which could not be reached. It does not happen once the leader is rolled back.`,
  ];
}
