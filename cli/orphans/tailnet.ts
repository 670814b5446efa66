/** Finds the objects in the tailnet that no host uses. Pure. */

import { deviceName } from "../../hosts/plan/deviceName";
import { type AuthKey, type Device } from "../../components/tailnet/api";
import { fromApi, matchDevices, type SeenDevice } from "../sync/match";
import { type StartProvider } from "../../components/rentals/startScript";
import { isOld, type Orphan } from "./orphan";
import { type FleetId, inFleet, providerTag } from "../../hosts/plan/fleetId";

export interface TailnetScope {
  /** Hosts in use, with their tailnet addresses. */
  readonly hosts: ReadonlyMap<string, string | null>;
  /** Hosts and key classes of this stack, and former hosts. */
  readonly names: readonly string[];
  /** Tags of the fleet's devices. */
  readonly tags: readonly string[];
  /** Providers whose machines join by themselves, with the stack's key. */
  readonly selfJoining: readonly StartProvider[];
  /** IDs of everything in the stack's state. */
  readonly managed: ReadonlySet<string>;
  readonly fleetId?: FleetId;
  readonly now: Date;
}

/** Returns the devices that belong to no host. A connected device is in use, so it is never among them. */
export function deviceOrphans(devices: readonly Device[], scope: TailnetScope): Orphan[] {
  const { hosts, names, tags, fleetId, now } = scope;
  const { doubles, unclaimed } = matchDevices(hosts, devices.map(fromApi), tags, true, fleetId);
  const own = new Set(names.map((name) => deviceName(name, fleetId)));
  const left = [...new Set([...doubles.map(({ device }) => device), ...unclaimed])];
  return left
    .filter(({ isConnected, lastSeen }) => !isConnected && isOld(lastSeen, now))
    .map((device) => ({
      kind: "device" as const,
      id: device.id,
      name: device.name || device.hostname,
      since: device.lastSeen || null,
      effect: `counts as a device, and uses the name ${device.name.split(".")[0] || device.hostname}`,
      isOurs: isOurs(device, own, scope),
    }));
}

function isOurs(
  { hostname, tags }: SeenDevice,
  own: ReadonlySet<string>,
  scope: TailnetScope,
): boolean {
  const name = hostname.toLowerCase();
  // A user's own device may have the name of a host.
  if (own.has(name)) return tags.some((tag) => scope.tags.includes(tag));
  return scope.selfJoining.some(
    (provider) =>
      name.startsWith(inFleet(`${provider}-`, scope.fleetId)) &&
      tags.includes(providerTag(provider, scope.fleetId)),
  );
}

/** Matches the names that runs give their auth keys: `p2p <host or class> <time>`. */
const OUR_KEY = /^p2p (\S+) \d{8}T?\d*Z?$/;

export function keyOrphans(keys: readonly AuthKey[], scope: TailnetScope): Orphan[] {
  const { names, managed, now } = scope;
  const own = new Set(
    names.map((name) =>
      inFleet(name, scope.fleetId)
        .replace(/[^A-Za-z0-9-]/g, "-")
        .slice(0, 29),
    ),
  );
  return keys.flatMap(({ id, description, created, expires }) => {
    const [, name] = OUR_KEY.exec(description ?? "") ?? [];
    const isOver = Date.parse(expires ?? "") <= now.getTime();
    if (name === undefined || managed.has(id) || isOver || !isOld(created, now)) return [];
    return [
      {
        kind: "auth key" as const,
        id,
        name: description ?? id,
        since: created ?? null,
        effect: `lets devices in${expires ? ` until ${expires.slice(0, 10)}` : ""}`,
        isOurs: own.has(name),
      },
    ];
  });
}
