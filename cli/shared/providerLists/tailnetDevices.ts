/** Matches the tailnet's devices with hosts, and decides how to update the inventory. Pure. */

import { type Device } from "../../../components/features/tailnet/api";
import { compareText } from "../../../components/shared/order";
import { isTailnetIPv4 } from "../../../hosts/fields";
import { deviceName } from "../../../hosts/plan/deviceName";
import { type FleetId } from "../../../hosts/plan/fleetId";

/** A device from the API or the stack's outputs. */
export interface SeenDevice {
  readonly id: string;
  readonly hostname: string;
  /** MagicDNS name. */
  readonly name: string;
  readonly addresses: readonly string[];
  readonly tags: readonly string[];
  readonly isConnected: boolean;
  /** RFC 3339; empty if unknown. */
  readonly lastSeen: string;
}

/** Converts a device as the API returns it. */
export function fromApi(device: Device): SeenDevice {
  return {
    id: device.nodeId || device.id,
    hostname: device.hostname,
    name: device.name,
    addresses: device.addresses,
    tags: device.tags,
    isConnected: device.connectedToControl === true,
    lastSeen: device.lastSeen ?? "",
  };
}

export interface HostAddress {
  readonly host: string;
  /** The address in the file, or null if it has none. */
  readonly before: string | null;
  /** The new address, or null if the device no longer exists. */
  readonly after: string | null;
}

export interface Matching {
  /** Hosts whose entry has to change, by name. */
  readonly changes: readonly HostAddress[];
  /** Other devices with the name of a host. */
  readonly doubles: readonly { readonly host: string; readonly device: SeenDevice }[];
  /** Hosts whose devices would have the same name; their entries stay unchanged. */
  readonly alike: readonly string[];
  /** Devices with the fleet's tags that belong to no host in use. */
  readonly unclaimed: readonly SeenDevice[];
}

/**
 * Finds each host's device.
 * @param hosts every host of the file with its tailnet address
 * @param tags those of the fleet's devices
 * @param isComplete false if devices may be missing; hosts without a device then keep their address
 */
export function matchDevices(
  hosts: ReadonlyMap<string, string | null>,
  devices: readonly SeenDevice[],
  tags: readonly string[],
  isComplete = true,
  fleetId?: FleetId,
): Matching {
  const names = [...hosts.keys()].map((host) => deviceName(host, fleetId));
  const labels = new Set(names);
  const alike: string[] = [];
  // If the name was taken, the device has another: `gpu-7-1` still has the host name `gpu-7`.
  const labelOf = ({ hostname, name }: SeenDevice): string => {
    const own = hostname.toLowerCase();
    return labels.has(own) ? own : (name.split(".")[0]?.toLowerCase() ?? own);
  };
  const isTagged = (device: SeenDevice) => device.tags.some((tag) => tags.includes(tag));
  const changes: HostAddress[] = [];
  const doubles: { host: string; device: SeenDevice }[] = [];
  const claimed = new Set<SeenDevice>();
  for (const [host, before] of [...hosts].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const label = deviceName(host, fleetId);
    const isNamed = (device: SeenDevice) => labelOf(device) === label;
    const isRecorded = (device: SeenDevice) =>
      before !== null &&
      device.addresses.includes(before) &&
      (isNamed(device) || !labels.has(labelOf(device)));
    const rank = (device: SeenDevice) => rankOf(device, isRecorded(device), isTagged(device));
    const candidates = devices
      .filter((device) => isNamed(device) || isRecorded(device))
      .sort((a, b) => rank(b) - rank(a) || compareText(b.lastSeen, a.lastSeen));
    for (const device of candidates) claimed.add(device);
    const [best, ...rest] = candidates;
    if (names.indexOf(label) !== names.lastIndexOf(label)) {
      alike.push(host);
      continue;
    }
    doubles.push(...rest.filter(isNamed).map((device) => ({ host, device })));
    const missing = isComplete ? null : before;
    const after = best ? (isRecorded(best) ? before : addressOf(best)) : missing;
    if (after !== before) changes.push({ host, before, after });
  }
  const unclaimed = devices.filter((device) => !claimed.has(device) && isTagged(device));
  return { changes, doubles, alike, unclaimed };
}

/**
 * Ranks devices of the same name: first the recorded one if it is connected, then those with the fleet's tags, then
 * connected ones, then the recorded one.
 */
function rankOf({ isConnected }: SeenDevice, isRecorded: boolean, isTagged: boolean): number {
  const weights = [isRecorded && isConnected, isTagged, isConnected, isRecorded];
  return weights.reduce((rank, weight) => rank * 2 + Number(weight), 0);
}

function addressOf({ addresses }: SeenDevice): string | null {
  return addresses.find(isTailnetIPv4) ?? null;
}
