/** Warns of hosts that share one tailnet device, because one machine's disk is a copy of another's. Pure. */

import { type Facts } from "../../host/facts";

/**
 * Returns one warning for each device that several hosts share. Our own tailscaled gets a new device automatically; one
 * that the system installed does not.
 * @param hosts the hosts' facts by name
 */
export function sharedDeviceWarnings(hosts: ReadonlyMap<string, Facts | undefined>): string[] {
  const found = new Map<string, string[]>();
  for (const [host, facts] of hosts) {
    const id = facts?.tailnet?.backend === "Running" ? facts.tailnet.nodeId : null;
    if (id !== null) found.getOrInsert(id, []).push(host);
  }
  return [...found.values()]
    .filter((names) => names.length > 1)
    .map(
      (names) =>
        `tailnet: ${names.join(", ")} share one device, so only one of them is reached; on the copies, stop tailscaled, delete its state (/var/lib/tailscale) and start it, and the next up joins them`,
    );
}
