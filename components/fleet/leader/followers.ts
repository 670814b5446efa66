/**
 * Finds the daemons that get no jobs because of who leads, so that status can name them. Pure.
 * Example: after a move to hub-2, hub-1 still has `role: coordinator`, which gets no jobs, and gpu-1 still follows
 * hub-1 until gossip reaches it.
 * Rules: components/fleet/leader/README.md
 */

import { type CheckedInventory } from "../../../hosts/checkedInventory";
import { type FleetPlan } from "../../../hosts/plan/types";
import { hostList } from "../../shared/hostList";
import { type Leadership } from "../voters/leadership";

const SHOWN_HOSTS = 6;

export const NO_JOBS = "gets no jobs from the daemon: it has role: coordinator, but does not lead";

/** Returns the deployed hosts with `role: coordinator` that are neither chosen nor seen to lead. */
export function idleCoordinators(
  fleet: Pick<CheckedInventory, "hosts">,
  plan: Pick<FleetPlan, "hosts" | "coordinator">,
  { leaders }: Pick<Leadership, "leaders">,
): string[] {
  return [...plan.hosts.values()]
    .filter(
      ({ name, action }) => action === "deploy" && fleet.hosts.get(name)?.role === "coordinator",
    )
    .map(({ name }) => name)
    .filter((name) => name !== plan.coordinator && !leaders.includes(name));
}

export interface Stragglers {
  readonly old: string;
  readonly hosts: readonly string[];
}

/** Returns the daemons that name another node than the only leader. After a move they learn of it by gossip. */
export function stragglers({ state, planned, leaders, followers }: Leadership): Stragglers[] {
  if (state !== "one" && state !== "waiting") return [];
  return followers.flatMap(({ leader, hosts }) =>
    leader === null || leader === planned || leaders.includes(leader)
      ? []
      : [{ old: leader, hosts }],
  );
}

export function describeStragglers({ old, hosts }: Stragglers): string {
  const verb = hosts.length === 1 ? "follows" : "follow";
  return `${hostList(hosts, SHOWN_HOSTS)} still ${verb} ${old}, which no longer leads`;
}
