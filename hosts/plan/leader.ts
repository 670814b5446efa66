/** Decides which node may lead. If two had the role, both would lead permanently. */

import { type CheckedInventory, type Host } from "../checkedInventory";
import { isRelayed } from "./addresses";

export interface Leader {
  readonly node: string;
  /** Why this node was chosen; null if there is no other. */
  readonly reason: string | null;
}

/**
 * @param voters effective ones, because only a voter gets the lease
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
