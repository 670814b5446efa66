/**
 * Finds the hosts that SSH reaches over the tailnet. The stack remembers them, because no run could reach such a host
 * again after deleting its device. Pure.
 * Example: gpu-1's `ssh_host` is a MagicDNS name, and its entry is deleted by mistake. Its device stays.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { isGone } from "../../../hosts/plan/action";
import { deviceName } from "../../../hosts/plan/deviceName";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { looksLikeTailnet } from "../../host/join";

/**
 * Returns the hosts whose `ssh_host` is in the tailnet, sorted.
 * @param last the last run's answer, for hosts that this run leaves alone
 */
export function hostsDialledOverTailnet(
  plan: FleetPlan,
  last: readonly string[] = [],
  factsOf: (host: string) => Facts | undefined = () => undefined,
): string[] {
  const dialled = [...plan.hosts.values()].filter((host) => {
    if (host.action !== "deploy") return !isGone(host) && last.includes(host.name);
    const address = host.connection.host;
    if (
      /\.ts\.net\.?$/i.test(address) ||
      looksLikeTailnet(address, deviceName(host.name, plan.fleetId))
    )
      return true;
    // Being listed here protects a device from deletion, so a host's own report is trusted only if its `ssh_host` could
    // be a short MagicDNS name.
    const session = factsOf(host.name)?.sshSession;
    return (
      !/[.:]/.test(address) && (session ? session.tailnetPeer !== null : last.includes(host.name))
    );
  });
  return dialled.map(({ name }) => name);
}
