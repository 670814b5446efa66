/** Warns of hosts that are logged in to a different tailnet from the one that the API credentials belong to. Pure. */

import { type Facts } from "../../host/facts";
import { type Device } from "./api";

/** Returns the tailnet in a MagicDNS name. */
function tailnetOf(name: string): string {
  return name.replace(/^[^.]*\.?/, "").replace(/\.$/, "");
}

/**
 * Returns one warning for each other tailnet that has hosts. A device that has just joined may not be listed yet, so
 * its name is checked too.
 * @param hosts the hosts' facts by name
 * @param devices that the API lists
 */
export function otherTailnetWarnings(
  hosts: ReadonlyMap<string, Facts | undefined>,
  devices: readonly Device[],
): string[] {
  const ids = new Set(devices.flatMap(({ id, nodeId }) => [id, nodeId]));
  const ours = [...new Set(devices.map(({ name }) => tailnetOf(name)))].filter(Boolean).sort();
  const found = new Map<string, string[]>();
  for (const [host, facts] of hosts) {
    const device = facts?.tailnet;
    if (device?.backend !== "Running" || !device.name || !device.nodeId) continue;
    const tailnet = tailnetOf(device.name);
    if (tailnet === "" || ids.has(device.nodeId) || ours.includes(tailnet)) continue;
    found.getOrInsert(tailnet, []).push(host);
  }
  const which = ours.length === 0 ? "which has no device" : ours.join(", ");
  return [...found].map(
    ([tailnet, names]) =>
      `tailnet: ${names.join(", ")} ${names.length === 1 ? "is" : "are"} in ${tailnet}, and the credentials are for another tailnet (${which}): its policy and its keys do not apply to these hosts; log out there (tailscale logout), and the next up joins them`,
  );
}
