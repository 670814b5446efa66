/** Decides which node may lead. If two had the role, both would lead permanently. */

import { type CheckedInventory, type Host } from "../checkedInventory";
import { isRelayed } from "./addresses";
import { type Failover } from "./types";

export interface Leader {
  readonly node: string;
  /** Why this node was chosen; null if there is no other. */
  readonly reason: string | null;
}

export interface EffectiveLeader {
  readonly node: string | null;
  /** The failover that overrules the inventory. */
  readonly failover?: Failover;
}

/**
 * Returns the leader: the inventory's, or that of a failover. A failover lasts until a person chooses a leader in the
 * inventory; removing the old leader is no such choice.
 * @param voters the effective voters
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
  if (node !== null && node !== from && fleet.preferredLeader !== from) return { node };
  // A mistake in the new leader's entry must not bring the old one back, with its old data.
  const canLead = deployed.some((host) => host.name === to && !isRelayed(host));
  return { node: canLead ? to : null, failover };
}

/**
 * Chooses the leader from the inventory alone.
 * @param voters the effective voters, because only a voter gets the lease
 * @returns null if no deployed host has `role: coordinator`
 */
export function planLeader(
  fleet: Pick<CheckedInventory, "preferredLeader" | "eloCoordinator">,
  deployed: readonly Host[],
  voters: readonly string[],
): Leader | null {
  const able = deployed
    .filter((host) => host.role === "coordinator" && !isRelayed(host))
    .map(({ name }) => name)
    .sort();
  const voting = able.filter((name) => voters.includes(name));
  const candidates = voting.length > 0 ? voting : able;
  const [first] = candidates;
  if (first === undefined) return null;
  if (able.length === 1) return { node: first, reason: null };
  const preferred = candidates.find((name) => name === fleet.preferredLeader);
  if (preferred !== undefined) return { node: preferred, reason: "preferred_leader names it" };
  const named = candidates.find((name) => name === fleet.eloCoordinator);
  if (named !== undefined) return { node: named, reason: "elo_sync.coordinator names it" };
  if (voting.length === 1) return { node: first, reason: "it is the only one that is a voter" };
  const kind = voting.length > 0 ? "voters" : "coordinators";
  return { node: first, reason: `it is the first of the ${kind} with that role by name` };
}
