/**
 * Orders the uninstall of a whole fleet, so that a host that still trains can deliver its result. Pure.
 * Example: w1 trains, so only the other workers are uninstalled. The leader, the voters and the relays wait for w1.
 * Rules: components/fleet/rollout/README.md#waiting-for-training
 */

import { type FleetPlan } from "../../../hosts/plan/types";
import { trainingOf } from "../../host/facts/jobs";
import { type Task } from "../run/task";
import { relaySetsOf } from "./groups";

/** Returns the hosts without which the others cannot work: the leader, the voters and the relays. */
export function backboneOf(plan: FleetPlan): string[] {
  const names = [plan.coordinator ?? [], plan.voters.declared, ...relaySetsOf(plan)].flat();
  return [...new Set(names)].filter((name) => plan.hosts.get(name)?.action === "deploy");
}

/**
 * Groups the hosts in the order of their uninstall. Of the backbone, those that train go first, because they may have to
 * stay. The leader is last in any case: its old daemon may come back, and would replace each one that is not back yet.
 */
export function uninstallOrder(
  tasks: readonly Task[],
  backbone: readonly string[],
  leader: string | null | undefined,
): string[][] {
  const rankOf = ({ name, facts }: Task): number => {
    if (name === leader) return 3;
    if (!backbone.includes(name)) return 0;
    return trainingOf(facts).length > 0 ? 1 : 2;
  };
  return [0, 1, 2, 3].map((rank) =>
    tasks.filter((task) => rankOf(task) === rank).map(({ name }) => name),
  );
}
