/** Lists the tags of the deployed hosts' devices. */

import { deployedHosts, isGone } from "../../../hosts/plan/action";
import { providerTag, voterTag } from "../../../hosts/plan/fleetId";
import { type FleetPlan, type HostPlan } from "../../../hosts/plan/types";

/**
 * Returns the tags of all deployed hosts, sorted.
 * @param more tags that no host in the plan has yet
 */
export function fleetTags(plan: FleetPlan, more: readonly string[] = []): string[] {
  const tags = deployedHosts(plan).flatMap((host) => host.authKey.tags);
  return [...new Set([...tags, ...more])].sort();
}

/**
 * Returns the fleet's tags on the devices of hosts that stay in the inventory, and have one of these actions.
 * @param deviceTags the tags that each host's device had in the last run
 */
export function recordedTags(
  plan: FleetPlan,
  actions: readonly HostPlan["action"][],
  deviceTags: Readonly<Record<string, readonly string[]>>,
): string[] {
  const hosts = [...plan.hosts.values()].filter(
    (host) => actions.includes(host.action) && !isGone(host),
  );
  // A host reports its device's tags itself, so only those that the fleet would give it count.
  return hosts.flatMap(({ name, provider }) =>
    [providerTag(provider, plan.fleetId), voterTag(plan.fleetId)].filter((tag) =>
      deviceTags[name]?.includes(tag),
    ),
  );
}
