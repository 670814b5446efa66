/** Chooses the one node that is started as the coordinator. If two were, both would lead permanently. */

import { type CheckedInventory, type Host } from "../checkedInventory";
import { isRelayed } from "./addresses";
import { type Failover } from "./types";

export interface Leader {
  readonly node: string;
  /** Says why this node was chosen. It is null if there was no other candidate. */
  readonly reason: string | null;
}

export interface EffectiveLeader {
  readonly node: string | null;
  /** Is set if a failover overrides the inventory's choice. */
  readonly failover?: Failover;
}

/**
 * Returns the leader that the inventory chooses, unless a failover has replaced it. A failover lasts until an operator
 * chooses a leader in the inventory. Merely removing the old leader does not end it.
 * @param voters the voters that are deployed and reachable
 */
export function effectiveLeader(
  fleet: Pick<CheckedInventory, "preferredLeader" | "eloCoordinator" | "undoFailover">,
  deployed: readonly Host[],
  voters: readonly string[],
  failover: Failover | undefined,
): EffectiveLeader {
  const node = planLeader(fleet, deployed, voters)?.node ?? null;
  if (!failover || node === failover.to || fleet.undoFailover === failover.at) return { node };
  const { from, to } = failover;
  const operatorChoseAnother = node !== null && node !== from && fleet.preferredLeader !== from;
  if (operatorChoseAnother) return { node };
  // A mistake in the new leader's entry must not bring the old one back, with its old data.
  const canLead = deployed.some((host) => host.name === to && !isRelayed(host));
  return { node: canLead ? to : null, failover };
}

/**
 * Chooses the leader from the inventory alone.
 * @param voters the deployed, reachable voters. They are preferred, because only a voter gets the leader's lease.
 * @returns null if no deployed host has `role: coordinator`
 */
export function planLeader(
  fleet: Pick<CheckedInventory, "preferredLeader" | "eloCoordinator">,
  deployed: readonly Host[],
  voters: readonly string[],
): Leader | null {
  const coordinators = deployed
    .filter((host) => host.role === "coordinator" && !isRelayed(host))
    .map(({ name }) => name)
    .sort();
  const votingCoordinators = coordinators.filter((name) => voters.includes(name));
  const candidates = votingCoordinators.length > 0 ? votingCoordinators : coordinators;
  const [first] = candidates;
  if (first === undefined) return null;
  if (coordinators.length === 1) return { node: first, reason: null };
  const preferred = candidates.find((name) => name === fleet.preferredLeader);
  if (preferred !== undefined) return { node: preferred, reason: "preferred_leader names it" };
  const eloCoordinator = candidates.find((name) => name === fleet.eloCoordinator);
  if (eloCoordinator !== undefined)
    return { node: eloCoordinator, reason: "elo_sync.coordinator names it" };
  if (votingCoordinators.length === 1)
    return { node: first, reason: "it is the only one that is a voter" };
  const kind = votingCoordinators.length > 0 ? "voters" : "coordinators";
  return { node: first, reason: `it is the first of the ${kind} with that role by name` };
}
