/** Adds the hosts' tailnet devices to the stack's outputs. */

import { type DeviceOutput, type FleetOutputs } from "../../../fleet/run/outputs";
import { type TailnetFact } from "../../../host/facts";

/**
 * Returns the output for a host's tailnet device, or null if it has none.
 * @param previous the last run's output, which is kept if the host could not be probed
 */
export function deviceOutput(
  found: (DeviceOutput & Partial<Pick<TailnetFact, "backend">>) | null | undefined,
  previous: DeviceOutput | null,
): DeviceOutput | null {
  if (found === undefined || found?.backend === null) return previous;
  if (found === null || found.addresses.length === 0) return null;
  const { name, addresses, tags, keyExpiry } = found;
  return { name, addresses, tags, keyExpiry };
}

/**
 * Adds the devices that were found to the discovery data. The addresses stay those of the inventory, which `fleet sync
 * tailscale` updates.
 */
export function withDevices(
  discovery: FleetOutputs["p2pDiscovery"],
  devices: Readonly<Record<string, DeviceOutput | null>>,
): FleetOutputs["p2pDiscovery"] {
  const nodes = Object.entries(discovery.nodes).map(([name, node]) => [
    name,
    { ...node, tailnet: devices[name] ?? null },
  ]);
  return {
    ...discovery,
    nodes: Object.fromEntries(nodes) as FleetOutputs["p2pDiscovery"]["nodes"],
  };
}

/** Returns the first tailnet address of each device. Tailscale lists IPv4 first. */
export function deviceAddresses(
  devices: Readonly<Record<string, DeviceOutput | null>>,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(devices).flatMap(([name, device]) => {
      const address = device?.addresses[0];
      return address === undefined ? [] : [[name, address]];
    }),
  );
}
