/** Judges the stack's pinned commit, and the leader's, by the deploys that the hosts have recorded. Pure. */

import { type Deploys } from "../../../components/fleet/deploys/deploys";
import { shortCommit } from "../../../components/fleet/run/versions";
import { type StackPlan } from "../../../components/fleet/voters/voterFacts";
import { type Problem } from "../../../components/fleet/work/types";
import { isStillPending } from "../../../components/host/facts/pending";
import { type ProbeResult } from "../../../components/host/probe/types";
import { type FleetPlan } from "../../../hosts/plan/types";
import { deploysIn } from "../restarts/fleetDeploys";

/**
 * Says how `p2p:source.commit` in this checkout stands to the fleet:
 *
 * - `current`: the voters run it, or nothing is pinned.
 * - `new`: the voters have not got it yet, so a canary may still have to try it.
 * - `replaced`: a later deploy has replaced it, so this checkout is out of date.
 * - `withdrawn`: a rollback has taken it back.
 * - `rejected`: it has failed on a canary.
 */
export type PinState = "current" | "new" | "replaced" | "withdrawn" | "rejected";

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

export function pinStateOf(pin: string, deploys: Deploys): PinState {
  const { fleet, hostReports } = deploys;
  if (fleet.isSameCode(pin, deploys.ofMostVoters.commit)) return "current";
  const names = [...hostReports.hosts.keys()];
  // Only the workers know of a trial that has failed, or that was taken back before the voters got it.
  const runsNowhere = names.every((name) => deploys.releaseOn(name).commit !== pin);
  const views = [fleet, ...(runsNowhere ? names.map((name) => deploys.on(name)) : [])];
  if (views.some((view) => view.isWithdrawnCode(pin))) return "withdrawn";
  if (views.some((view) => view.isRejected(pin))) return "rejected";
  const isLatest = fleet.isSameCode(pin, fleet.lastOfVoters?.to.commit ?? null);
  return fleet.knows(pin) && !isLatest ? "replaced" : "new";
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
