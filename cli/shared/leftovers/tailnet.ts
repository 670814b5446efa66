/** Finds the objects in the tailnet that no host uses. */

import {
  type AuthKey,
  type Device,
  type TailnetApi,
} from "../../../components/features/tailnet/api";
import { fleetsIn } from "../../../components/features/tailnet/otherFleets";
import { mayBeNeededAgain } from "../../../components/features/tailnet/ownership/departures";
import {
  examineEntries,
  needsHosts,
  shortName,
} from "../../../components/features/tailnet/ownership/entries";
import {
  type TailnetEvidence,
  fleetMarks,
  idOf,
  recordedDevices,
  writtenAddress,
} from "../../../components/features/tailnet/ownership/evidence";
import {
  type KnownDevice,
  knownDevices,
} from "../../../components/features/tailnet/ownership/knownDevices";
import {
  type FleetMarks,
  mayDelete,
  ownerOf,
} from "../../../components/features/tailnet/ownership/owner";
import { apiResultOf } from "../../../components/features/tailnet/survey";
import { type FleetSettings } from "../../../components/fleet/settings/fleetSettings";
import { lastDevices } from "../../../components/fleet/state/lastDevices";
import { readState } from "../../../components/fleet/state/read";
import { askHosts } from "../../../components/host/probe/askHosts";
import { withSsh } from "../../../components/host/sshConnector";
import { type CheckedInventory } from "../../../hosts/checkedInventory";
import { deployedHosts, isGone } from "../../../hosts/plan/action";
import { type FleetPlan } from "../../../hosts/plan/types";
import { fromApi, matchDevices } from "../providerLists/tailnetDevices";
import { isOld, type Orphan } from "./orphan";
import { type StackKnowledge } from "./stack";

export interface OrphanServiceArgs {
  readonly stack: StackKnowledge;
  readonly settings: FleetSettings;
  readonly fleet: CheckedInventory;
  readonly plan: FleetPlan;
  readonly now: Date;
}

export interface TailnetScope extends FleetMarks {
  /** Hosts in use, with their tailnet addresses. */
  readonly hosts: ReadonlyMap<string, string | null>;
  /** The devices that hosts have or have had. @default none */
  readonly known?: readonly KnownDevice[];
  /** These devices are listed, but not removed. @default none */
  readonly spared?: readonly Device[];
  /** True if the policy is or may be managed, and could not be read. @default false */
  readonly isPolicyUnread?: boolean;
  /** IDs of everything in the stack's state. */
  readonly managed: ReadonlySet<string>;
  readonly now: Date;
}

/**
 * Returns the unused devices and auth keys. If the state does not show that the fleet in the tailnet is this stack's,
 * the hosts are asked.
 * @throws TailnetApiError
 */
export async function tailnetOrphans(
  api: TailnetApi,
  { stack, settings, fleet, plan, now }: OrphanServiceArgs,
): Promise<Orphan[]> {
  const [devices, keys, policy] = await Promise.all([
    api.devices(),
    api.authKeys(),
    apiResultOf(api.policy()),
  ]);
  const unasked: TailnetEvidence = {
    plan,
    devices,
    inventory: fleet,
    previous: lastDevices(readState(stack.outputs ?? {})),
    classes: Object.keys(settings.tailnet?.classes ?? {}),
    fleets: fleetsIn({ policy }),
    hostReports: new Map(),
    operator: [],
  };
  const managesPolicy = settings.tailnet?.policy.manage === true;
  const hosts = deployedHosts(plan).filter(({ selfManaged }) => !selfManaged);
  const evidence =
    settings.probe && needsHosts(unasked, managesPolicy)
      ? {
          ...unasked,
          hostReports: await withSsh((connector) => askHosts(hosts, connector, settings)),
        }
      : unasked;
  const assumed = fleetMarks(evidence);
  const areAmbiguous = ownerOf(examineEntries(evidence, managesPolicy), assumed) !== "ours";
  const marks = {
    ...assumed,
    names: [...assumed.names, ...stack.names],
    areAmbiguous: areAmbiguous || assumed.areAmbiguous,
  };
  const staying = [...plan.hosts.values()].filter((host) => !isGone(host));
  // If a run has recorded that it does not know a device's owner, a name cannot make that device ours.
  const leftEarlier = recordedDevices(evidence)
    .filter(({ host, owner }) => owner === "unknown" && isGone(plan.hosts.get(host)))
    .map(({ host }) => host);
  const known = knownDevices(evidence, { marks, leftEarlier });
  const scope = {
    ...marks,
    hosts: new Map(staying.map(({ name }) => [name, writtenAddress(name, evidence) ?? null])),
    known,
    spared: known.filter((one) => mayBeNeededAgain(one, evidence)).map(({ device }) => device),
    isPolicyUnread: "why" in policy && (managesPolicy || Boolean(settings.shard?.voters)),
    managed: stack.managed,
    now,
  };
  // The keys of the classes are in the state of the stack with the voters.
  const names = marks.names.filter(
    (name) => !(settings.shard?.voters && unasked.classes.includes(name)),
  );
  // Only runs describe keys in their way, so a key needs no other proof that a run has been at work.
  return [...deviceOrphans(devices, scope), ...keyOrphans(keys, { ...scope, names, areAmbiguous })];
}

/** Returns the devices that belong to no host. A connected device is in use, so it is never among them. */
export function deviceOrphans(devices: readonly Device[], scope: TailnetScope): Orphan[] {
  const { hosts, known = [], spared = [], tags, fleetId, now } = scope;
  const { doubles, unclaimed } = matchDevices(hosts, devices.map(fromApi), tags, true, fleetId);
  const unmatched = [...doubles.map(({ device }) => device), ...unclaimed].map(({ id }) => id);
  return devices.flatMap((device): Orphan[] => {
    if (device.connectedToControl || !isOld(device.lastSeen, now)) return [];
    const ofHost = known.find((one) => one.device === device);
    const isUnused = ofHost
      ? ofHost.hasLeft || isReplaced(ofHost, known)
      : unmatched.includes(idOf(device));
    const owner = ofHost?.owner ?? ownerOf({ kind: "device", device }, scope);
    if (!isUnused || owner === "other-stack") return [];
    return [
      {
        kind: "device",
        id: idOf(device),
        name: device.name || device.hostname,
        since: device.lastSeen || null,
        effect: `counts as a device, and uses the name ${shortName(device)}`,
        isOurs:
          !spared.includes(device) &&
          mayDelete(owner, ofHost?.hasLeft ? ofHost.record : {}, scope.isPolicyUnread),
      },
    ];
  });
}

/** Returns whether a host has used another device since. The state alone does not show that, because it may be outdated. */
function isReplaced(
  { host, device, isFormer, matchedBy }: KnownDevice,
  known: readonly KnownDevice[],
): boolean {
  const isNewer = (other: Device): boolean =>
    other.connectedToControl === true ||
    Date.parse(other.lastSeen ?? "") > Date.parse(device.lastSeen ?? "");
  const successors = known.filter((other) => other.host === host && isNewer(other.device));
  return (
    matchedBy !== "report" &&
    successors.some(
      (other) => (isFormer && !other.isFormer) || other.device.hostname === device.hostname,
    )
  );
}

export function keyOrphans(keys: readonly AuthKey[], scope: TailnetScope): Orphan[] {
  const { managed, now } = scope;
  return keys.flatMap(({ id, description, created, expires }) => {
    const owner = ownerOf({ kind: "auth key", description: description ?? "" }, scope);
    const isOver = Date.parse(expires ?? "") <= now.getTime();
    if (owner === "team" || managed.has(id) || isOver || !isOld(created, now)) return [];
    return [
      {
        kind: "auth key" as const,
        id,
        name: description ?? id,
        since: created ?? null,
        effect: `lets devices in${expires ? ` until ${expires.slice(0, 10)}` : ""}`,
        isOurs: owner === "ours",
      },
    ];
  });
}
