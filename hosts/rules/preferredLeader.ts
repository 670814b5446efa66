/** Checks that the host in `preferred_leader` can lead, and that `elo_sync.coordinator` agrees with it. */

import { type CheckedInventory } from "../checkedInventory";
import { cite, quote, type Report } from "../finding";
import { relayReason } from "../plan/addresses";
import { type FleetPlan } from "../plan/types";

/** Says why a host cannot lead, and what the operator can do about it. */
export interface LeaderObstacle {
  readonly reason: string;
  readonly remedy: string;
  /** The host is a voter without an address at which the others reach it. */
  readonly isUnroutable?: true;
}

/** Returns why a host could not lead even with `role: coordinator`; undefined if it could. */
export function whyCannotLead(
  name: string,
  fleet: CheckedInventory,
  plan: FleetPlan,
): LeaderObstacle | undefined {
  const planned = plan.hosts.get(name);
  const host = fleet.hosts.get(name);
  if (!planned) {
    const remedy = fleet.suggestName(name).hint ?? "name a host of the file";
    return { reason: "it is not a host of the file", remedy };
  }
  if (!host || planned.action !== "deploy") {
    const reason = `it is not deployed (${cite(planned.reason)})`;
    return { reason, remedy: "deploy it, or name another host" };
  }
  const relayed = relayReason(host);
  if (relayed !== null) {
    const reason = `it is in relay mode (${relayed})`;
    return { reason, remedy: "name a host that the others can dial" };
  }
  const { effective, rejected } = plan.voters;
  if (effective.length === 0 || effective.includes(name)) return undefined;
  const rejection = rejected.find(({ node }) => node === name);
  return rejection
    ? {
        reason: `it cannot vote (${rejection.reason})`,
        remedy: "name an effective voter",
        isUnroutable: true,
      }
    : { reason: "it is not a voter", remedy: "list it in p2p_voters, or name a voter" };
}

export function preferredLeaderRules(fleet: CheckedInventory, plan: FleetPlan): Report[] {
  const { preferredLeader: preferred, eloCoordinator: elo } = fleet;
  if (preferred === undefined || plan.failover) return [];
  if (preferred !== plan.coordinator) return [notLeadingReport(preferred, fleet, plan)];
  if (elo === undefined || elo === preferred) return [];
  return [
    {
      code: "preferred-leader-elo",
      path: ["elo_sync", "coordinator"],
      message: `elo_sync.coordinator names ${quote(elo)}, but ${quote(preferred)} leads because preferred_leader names it`,
      hint: `set it to ${preferred}, so that ratings are collected on the leader`,
    },
  ];
}

/** Explains why the preferred host does not lead, and names the host that does. */
function notLeadingReport(preferred: string, fleet: CheckedInventory, plan: FleetPlan): Report {
  const { reason, remedy } = whyCannotLead(preferred, fleet, plan) ?? {
    reason: "it does not have role: coordinator",
    remedy: `fleet leader ${preferred} --write gives it that role`,
  };
  const instead = plan.coordinator === null ? "no host leads" : `${quote(plan.coordinator)} leads`;
  return {
    code: "preferred-leader",
    path: ["preferred_leader"],
    message: `preferred_leader names ${quote(preferred)}, but ${reason}; ${instead}`,
    hint: remedy,
  };
}
