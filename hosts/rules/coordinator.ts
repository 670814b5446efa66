/** Checks that the fleet has one clear leader among the hosts with `role: coordinator`. */

import { type CheckedInventory, type Host } from "../checkedInventory";
import { quote, type Report } from "../finding";
import { isRelayed } from "../plan/addresses";
import { planLeader } from "../plan/leader";
import { type FleetPlan } from "../plan/types";

export function coordinatorRules(fleet: CheckedInventory, plan: FleetPlan): Report[] {
  const candidates = [...fleet.hosts.values()].filter((host) => host.role === "coordinator");
  const relayed = candidates.filter(
    (host) => isRelayed(host) && plan.hosts.get(host.name)?.action === "deploy",
  );
  const reports: Report[] = relayed.map((host) => ({
    code: "coordinator-relayed",
    path: ["hosts", host.name, "role"],
    message: "a node in relay mode cannot lead; the host does not count as coordinator",
  }));
  reports.push(...leaderChoiceRules(fleet, candidates, plan));
  const hasDeployed = plan.hosts.values().some((host) => host.action === "deploy");
  if (plan.coordinator === null && hasDeployed) {
    const [first] = plan.voters.effective;
    reports.push({
      code: "coordinator-missing",
      path: ["hosts"],
      atKey: true,
      message: "no deployed host has role: coordinator; the fleet will have no leader",
      ...(first === undefined
        ? {}
        : { hint: `set role: coordinator on a stable voter, such as ${first}` }),
    });
  }
  return reports;
}

/** Warns about each coordinator that will not lead, and about a leader that is not a voter. */
function leaderChoiceRules(
  fleet: CheckedInventory,
  candidates: readonly Host[],
  plan: FleetPlan,
): Report[] {
  const eligible = candidates.filter(
    (host) => !isRelayed(host) && plan.hosts.get(host.name)?.action === "deploy",
  );
  const leader = planLeader(fleet, eligible, plan.voters.effective);
  if (leader === null) return [];
  // Where the file names the leader, further coordinators are deliberate standbys.
  const isExplicitChoice = leader.node === fleet.preferredLeader;
  const others = isExplicitChoice ? [] : eligible.filter(({ name }) => name !== leader.node);
  const isVoter = plan.voters.effective.includes(leader.node);
  return [
    ...others.map((host): Report => ({
      code: "coordinator-second",
      path: ["hosts", host.name, "role"],
      message: `${quote(host.name)} will not lead: ${quote(leader.node)} does, because ${leader.reason}`,
      hint: "give this host another role, such as backbone, or choose the leader with preferred_leader",
    })),
    ...(isVoter || plan.voters.effective.length === 0
      ? []
      : [
          {
            code: "coordinator-votes" as const,
            path: ["hosts", leader.node, "role"],
            message: `${quote(leader.node)} leads but is not a voter: the voters will not grant it their lease`,
            hint: `list it in p2p_voters, or set role: coordinator on a voter, such as ${plan.voters.effective[0]}`,
          },
        ]),
  ];
}
