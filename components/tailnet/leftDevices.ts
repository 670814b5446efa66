/** Finds the devices of hosts that have left the fleet without logging out. Pure. */

import { isTailnetIPv4, isTailnetIPv6 } from "../../hosts/fields";
import { isGone } from "../../hosts/plan/action";
import { deviceName } from "../../hosts/plan/deviceName";
import { type FleetPlan } from "../../hosts/plan/types";
import { type Device } from "./api";
import { type KnownDevice } from "../fleet/state/tailnet";

/**
 * Returns the devices of a host that has left. A host reports its own addresses and chooses its own name, so either may
 * be false. A device is therefore taken only if it has the class's tag, and no host that stays has its address.
 * @param staying addresses of the hosts that stay
 */
export function devicesOfLeftHost(
  host: string,
  { addresses, tag }: KnownDevice,
  devices: readonly Device[],
  staying: readonly string[],
): Device[] {
  const hasAddress = (device: Device, among: readonly string[]): boolean =>
    device.addresses.some((address) => among.includes(address));
  return devices.filter((device) => {
    if (!device.tags.includes(tag)) return false;
    // A stolen device could take the name of a host that stays, so only the address protects a device.
    if (hasAddress(device, staying)) return false;
    return device.hostname.toLowerCase() === deviceName(host) || hasAddress(device, addresses);
  });
}

/**
 * Returns the hosts whose `ssh_host` is in the tailnet, sorted.
 * @param last the last run's answer, for hosts that this run leaves alone
 */
export function hostsDialledOverTailnet(plan: FleetPlan, last: readonly string[] = []): string[] {
  const dialled = [...plan.hosts.values()].filter((host) => {
    if (host.action !== "deploy") return !isGone(host) && last.includes(host.name);
    const address = host.connection.host.toLowerCase().replace(/\.$/, "");
    const isMagicDns = address.endsWith(".ts.net") || address === deviceName(host.name);
    return isMagicDns || isTailnetIPv4(address) || isTailnetIPv6(address);
  });
  return dialled.map(({ name }) => name);
}
