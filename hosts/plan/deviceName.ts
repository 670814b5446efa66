/** Derives a host's device name in the tailnet, and finds hosts whose device names collide. */

import { type FleetId, inFleet } from "./fleetId";
import { type DeployHostPlan, type FleetPlan } from "./types";

/** Converts a node ID to a valid device name (RFC 1123 label). */
export function deviceName(node: string, fleetId?: FleetId): string {
  const label = inFleet(node, fleetId)
    .toLowerCase()
    .replace(/[^a-z0-9-]+/g, "-");
  return label.slice(0, 63).replace(/^-+|-+$/g, "");
}

/** Maps each device name that several deployed hosts would share to those hosts. */
export function alikeDevices(plan: FleetPlan): Map<string, DeployHostPlan[]> {
  const deployed = plan.hosts.values().filter((host) => host.action === "deploy");
  const byName = Map.groupBy(deployed, ({ name }) => deviceName(name, plan.fleetId));
  return new Map([...byName].filter(([, hosts]) => hosts.length > 1));
}
