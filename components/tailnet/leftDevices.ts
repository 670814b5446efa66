/** Finds the devices of hosts that have left the fleet without logging out. Pure. */

import { isGone } from "../../hosts/plan/action";
import { deviceName } from "../../hosts/plan/deviceName";
import { type FleetPlan } from "../../hosts/plan/types";
import { type Facts } from "../host/facts";
import { looksLikeTailnet } from "../host/join";
import { idOf } from "./hostDevices";
import { type Device } from "./api";
import { type KnownDevice } from "../fleet/state/tailnet";
import { type FleetId } from "../../hosts/plan/fleetId";

/**
 * Returns the devices of a host that has left. A host reports its own addresses and chooses its own name, so either may
 * be false. A device is therefore taken only if it has the class's tag or the recorded ID, and no host that stays has
 * its address.
 * @param staying addresses of the hosts that stay
 */
export function devicesOfLeftHost(
  host: string,
  { addresses, tag, rentalId }: KnownDevice,
  devices: readonly Device[],
  staying: readonly string[],
  fleetId?: FleetId,
): Device[] {
  const hasAddress = (device: Device, among: readonly string[]): boolean =>
    device.addresses.some((address) => among.includes(address));
  return devices.filter((device) => {
    // A stolen device could take the name of a host that stays, so only the address protects a device.
    if (hasAddress(device, staying)) return false;
    if (rentalId !== undefined && idOf(device) === rentalId) return true;
    if (!device.tags.includes(tag)) return false;
    return (
      device.hostname.toLowerCase() === deviceName(host, fleetId) || hasAddress(device, addresses)
    );
  });
}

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
