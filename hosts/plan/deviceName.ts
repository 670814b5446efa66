/** The names of devices in the tailnet, and hosts whose devices would have the same name. */

import { type DeployHostPlan, type FleetPlan } from "./types";
import { type FleetId, inFleet } from "./fleetId";

/** Converts a node ID to a valid device name (RFC 1123 label). */
export function deviceName(node: string, fleetId?: FleetId): string {
  const label = inFleet(node, fleetId)
    .toLowerCase()
    .replace(/[^a-z0-9-]+/g, "-");
  return label.slice(0, 63).replace(/^-+|-+$/g, "");
}

/** Returns the deployed hosts whose devices would have the same name, by that name. */
export function alikeDevices(plan: FleetPlan): Map<string, DeployHostPlan[]> {
  const byName = new Map<string, DeployHostPlan[]>();
  for (const host of plan.hosts.values()) {
    if (host.action !== "deploy") continue;
    const name = deviceName(host.name, plan.fleetId);
    byName.set(name, [...(byName.get(name) ?? []), host]);
  }
  return new Map([...byName].filter(([, hosts]) => hosts.length > 1));
}
