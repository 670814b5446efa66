/** Judges the stack's pinned commit, and the leader's, by the deploys that the hosts have recorded. Pure. */

import { type Deploys } from "../../../components/fleet/deploys/deploys";
import { type PinState, pinStateOf } from "../../../components/fleet/deploys/pinState";
import { shortCommit } from "../../../components/fleet/run/versions";
import { type StackPlan } from "../../../components/fleet/voters/voterFacts";
import { type Problem } from "../../../components/fleet/work/types";
import { isStillPending } from "../../../components/host/facts/pending";
import { type ProbeResult } from "../../../components/host/probe/types";
import { type FleetPlan } from "../../../hosts/plan/types";
import { deploysIn } from "../restarts/fleetDeploys";

export interface FleetCode {
  readonly deploys: Deploys;
  readonly pin: string | undefined;
  readonly pinState: PinState;
  /** The commit that most voters run, or to which they are going back. It is null if that is unknown. */
  readonly commit: string | null;
}

type Probes = ReadonlyMap<string, ProbeResult>;

export function judgeCode(shardPlan: StackPlan, probes: Probes, pin?: string): FleetCode {
  const deploys = deploysIn({ shardPlan }, probes);
  const { commit } = deploys.ofMostVoters;
  return {
    deploys,
    pin,
    commit,
    pinState: pin === undefined ? "current" : pinStateOf(pin, deploys),
  };
}

/** Returns whether a host runs other code than the voters. A commit that changes only other files is the same code. */
export const differsFromVoters = ({ deploys, commit }: FleetCode, own: string): boolean =>
  !deploys.fleet.isSameCode(own, commit);

/** Finds the leader and the Macs that a rollback has left on withdrawn code. */
export function withdrawnProblems(
  plan: Pick<FleetPlan, "hosts" | "voters" | "coordinator">,
  probes: Probes,
): Problem[] {
  const deploys = deploysIn({ shardPlan: plan }, probes);
  return [...deploys.hostReports.hosts].flatMap(([host, facts]): Problem[] => {
    const planned = plan.hosts.get(host);
    const isMac = planned?.action === "deploy" && planned.byInstaller;
    const counts = (isMac || host === plan.coordinator) && !isStillPending(facts.pendingSwitch);
    if (!counts || !deploys.runsWithdrawnCode(host)) return [];
    const commit = shortCommit(deploys.releaseOn(host).commit ?? "");
    const text = `it still runs commit ${commit}, which a rollback has withdrawn`;
    return [{ kind: "withdrawn-code", host, text }];
  });
}
