/**
 * Gives every host its turn in the uninstall of a whole fleet, and stops before the backbone if one is deferred.
 * Example: w1 begins to train just before its turn, so its agent defers the uninstall. The leader h1 then stays too.
 * Rules: components/fleet/rollout/README.md#waiting-for-training
 */

import { hold } from "../../conditions/hold";
import { STILL_NEEDED } from "../../conditions/rolloutHolds";
import { type RolloutOptions } from "../rolloutOptions";
import { uninstallOrder } from "../uninstall";
import { type HostRun, pendingOf } from "./hostRun";
import { type Turns } from "./turns";
import { isDeferred } from "./waiting";

export async function uninstallFleet(
  hosts: readonly HostRun[],
  turns: Turns,
  { backbone = [], leader }: RolloutOptions,
): Promise<void> {
  const uninstall = async (host: HostRun): Promise<void> => {
    do await turns.take(host, "starting");
    while (turns.isDraining(host));
  };
  const tasks = pendingOf(hosts).map(({ task }) => task);
  for (const names of uninstallOrder(tasks, backbone, leader)) {
    await Promise.all(hosts.filter(({ name }) => names.includes(name)).map(uninstall));
    const deferred = hosts.find(({ result }) => isDeferred(result));
    if (!deferred) continue;
    const decision = hold(STILL_NEEDED, `it stays until ${deferred.name} is uninstalled`);
    await Promise.all(pendingOf(hosts).map((host) => host.postpone(decision)));
    return;
  }
}
