/**
 * Matches the tailnet's devices to the hosts that have or have had them, and finds each one's owner. The result is
 * stored, so that a later run can still delete the device of a host that no longer answers. Pure.
 * Example: gpu-2 is rebuilt, and joins again. Its new device is matched by the host's report. The old one is matched by
 * the stack's record, and has `isFormer`.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { isGone } from "../../../../hosts/plan/action";
import { deviceName } from "../../../../hosts/plan/deviceName";
import { providerTag } from "../../../../hosts/plan/fleetId";
import { hasFolder } from "../../../../hosts/plan/selfManaged";
import { findProvider } from "../../../../hosts/providers";
import { type Owner } from "../../../fleet/membership/owner";
import { type DeviceRecord } from "../../../fleet/state/tailnet";
import { isNameOf } from "../../../host/join";
import { isForeign } from "../../../host/machine";
import { type Device } from "../api";
import {
  type TailnetEvidence,
  fleetMarks,
  idOf,
  mayClaim,
  recordedDevices,
  writtenAddress,
} from "./evidence";
import { type DeviceEvidence, type FleetMarks, looksSelfJoined, ownerOf, sharesAny } from "./owner";

/** Says what ties a device to its host. */
type MatchSource = "report" | "inventory" | "record" | "name";

export interface KnownDevice {
  readonly host: string;
  readonly device: Device;
  readonly matchedBy: MatchSource;
  readonly owner: Owner;
  readonly hasLeft: boolean;
  /** True if its host is known to have another device now. */
  readonly isFormer: boolean;
  /** The next run gets this. */
  readonly record: DeviceRecord;
}

/** The lists have names of hosts, and are empty by default. */
export interface KnownDeviceOptions {
  readonly marks?: FleetMarks;
  /** These have got a release since they were probed. */
  readonly deployed?: readonly string[];
  /** These have logged out since. */
  readonly loggedOut?: readonly string[];
  /** These are clean while the whole fleet is removed, so no device that a run has joined for them is in use. */
  readonly uninstalled?: readonly string[];
  /** Another fleet or shard has these now, so this stack loses its right to delete the team's devices there. */
  readonly moved?: readonly string[];
  /** An earlier run has removed these. A name is not enough to claim what that run has left in place. */
  readonly leftEarlier?: readonly string[];
}

/** Returns the known devices. One that the API no longer lists is forgotten; while the API fails, none is. */
export function knownDevices(
  evidence: TailnetEvidence,
  options: KnownDeviceOptions = {},
): KnownDevice[] {
  const { plan, hostReports, previous } = evidence;
  const { marks = fleetMarks(evidence), leftEarlier = [] } = options;
  const records = recordedDevices(evidence);
  const recordsOf = indexOf(records, ({ id, address }) => [id, address]);
  const findHost = hostFinder(evidence, marks);
  return (evidence.devices ?? assumedDevices(records, evidence)).flatMap((device) => {
    const recorded = recordsOf(device).find((record) => isRecordOf(record, device));
    const found = findHost(device, recorded);
    if (!found) return [];
    const { host, matchedBy } = found;
    const hasLeft = isGone(plan.hosts.get(host));
    const reported = reportedOwner(host, { device, recorded }, evidence, marks);
    const reports = { device, reported, recorded };
    const areAmbiguous =
      marks.areAmbiguous || leftEarlier.includes(host) || mayBeNamesake(host, reports, evidence);
    const owner = ownerOf(
      { kind: "device", ...reports, isInUse: !hasLeft },
      { ...marks, areAmbiguous },
    );
    const record: DeviceRecord = {
      host,
      ...(idOf(device) && { id: idOf(device) }),
      address: device.addresses[0] ?? "",
      ...ownerToRecord(owner, reports, marks),
      ...flagsToRecord(host, reports, evidence, options),
    };
    const current =
      hostReports.get(host)?.tailnet?.addresses[0] ?? previous.devices[host]?.addresses[0];
    const isFormer = current !== undefined && !device.addresses.includes(current);
    return { host, device, matchedBy, owner, hasLeft, isFormer, record };
  });
}

type DeviceReports = Pick<DeviceEvidence, "reported" | "recorded"> & { readonly device: Device };

export const devicesExcept = (
  known: readonly KnownDevice[],
  { devices }: TailnetEvidence,
): Device[] => (devices ?? []).filter((device) => !known.some((one) => one.device === device));

const isRecordOf = ({ id, address }: DeviceRecord, device: Device): boolean =>
  id && idOf(device) ? id === idOf(device) : device.addresses.includes(address);

/** Stands in for the API's list with what the hosts report and the stack remembers. */
function assumedDevices(
  records: readonly DeviceRecord[],
  { hostReports }: TailnetEvidence,
): Device[] {
  const reported = [...hostReports.values()].flatMap((facts): Device[] => {
    if (!facts?.tailnet || !(facts.tailnet.nodeId || facts.tailnet.addresses[0])) return [];
    const { nodeId, name, hostname, addresses, tags } = facts.tailnet;
    // A tailscaled that is down or logged out reports only its ID, so the record knows more.
    if (addresses.length === 0 && records.some(({ id }) => id === nodeId)) return [];
    return [
      { id: "", nodeId: nodeId ?? "", name: name ?? "", hostname: hostname ?? "", addresses, tags },
    ];
  });
  const remembered = records
    .filter((record) => !reported.some((device) => isRecordOf(record, device)))
    .map(({ id = "", address, tags }) => ({
      id,
      nodeId: id,
      name: "",
      hostname: "",
      addresses: [address],
      tags: [...tags],
    }));
  return [...reported, ...remembered];
}

/**
 * Returns the function that finds a device's host. Hosts that stay come first, so that one which leaves cannot take
 * another's device with it. Names come last, because a device chooses its own.
 */
function hostFinder(evidence: TailnetEvidence, marks: FleetMarks) {
  const { plan, hostReports, previous } = evidence;
  const hosts = [...new Set([...plan.hosts.keys(), ...Object.keys(previous.hosts)])];
  const left = hosts.filter((host) => isGone(plan.hosts.get(host)));
  const staying = hosts.filter((host) => !left.includes(host));
  const byName = new Map(
    [...left, ...staying].map((host) => [deviceName(host, plan.fleetId), host]),
  );

  const reportedBy = (host: string) => {
    const { nodeId, addresses = [] } = hostReports.get(host)?.tailnet ?? {};
    return [nodeId, ...addresses];
  };
  const writtenFor = (host: string) => [writtenAddress(host, evidence)];
  const [reporting, reportingLeft] = [indexOf(staying, reportedBy), indexOf(left, reportedBy)];
  const [listing, listingLeft] = [indexOf(staying, writtenFor), indexOf(left, writtenFor)];
  const havingHad = indexOf(staying, (host) => previous.devices[host]?.addresses ?? []);

  return (device: Device, recorded: DeviceRecord | undefined) => {
    const named = sharesAny(device.tags, marks.tags)
      ? byName.get(device.hostname.toLowerCase())
      : undefined;
    const candidates: [MatchSource, string | undefined][] = [
      ["report", reporting(device).find((host) => mayClaim(host, device, evidence))],
      ["inventory", listing(device)[0]],
      ["record", havingHad(device)[0]],
      ["report", reporting(device)[0]],
      ["record", recorded?.host],
      ["report", reportingLeft(device)[0]],
      ["inventory", listingLeft(device)[0]],
      ["name", named],
    ];
    return candidates.flatMap(([matchedBy, host]) =>
      host === undefined ? [] : { matchedBy, host },
    )[0];
  };
}

/** Returns a function that finds the items whose keys include a device's ID or one of its addresses. */
function indexOf<Item>(
  items: readonly Item[],
  keysOf: (item: Item) => readonly (string | null | undefined)[],
): (device: Device) => Item[] {
  const index = new Map<string, Item[]>();
  for (const item of items)
    for (const key of keysOf(item)) if (key) index.getOrInsert(key, []).push(item);
  return (device) => [idOf(device), ...device.addresses].flatMap((key) => index.get(key) ?? []);
}

/** Returns who has logged a device in, if its host has answered and has this device. */
function reportedOwner(
  host: string,
  { device, recorded }: DeviceReports,
  evidence: TailnetEvidence,
  marks: FleetMarks,
): DeviceEvidence["reported"] {
  const { plan, hostReports, previous } = evidence;
  const login = hostReports.get(host)?.tailnet;
  if (!login || !mayClaim(host, device, evidence)) return undefined;
  if (login.ours) return "ours";
  // A run may log an expired device of the team in again. That makes it ours only for the logout when its host leaves.
  const wasTeams = sharesAny(device.addresses, previous.tailnet.teamDevices?.[host]?.addresses);
  const hasLeft = isGone(plan.hosts.get(host));
  if (login.loggedIn) return wasTeams && !hasLeft ? "team" : "ours";
  // An uninstall removes the host's own records.
  if (hasLeft && !hostReports.get(host)?.release.current) return recorded ? undefined : "team";
  const hasOnlyOurTags =
    device.tags.length > 0 && device.tags.every((tag) => marks.tags.includes(tag));
  const isSelfJoined = login.fromStartScript ?? looksSelfJoined(device, marks);
  return isSelfJoined && hasOnlyOurTags && !wasTeams ? "ours" : "team";
}

/**
 * Returns whether there is a sign that somebody else has given a device the name of this host. That matters only if
 * neither a report nor a record names the device's owner. Its name and tag would then make it ours, and it would be
 * deleted when the host leaves.
 */
function mayBeNamesake(
  host: string,
  { device, recorded }: DeviceReports,
  { plan, hostReports, previous }: TailnetEvidence,
): boolean {
  const planned = plan.hosts.get(host);
  // Runs never join a Mac or a self-managed node, so a person has made any device with its name.
  if (planned?.action === "deploy" && hasFolder(planned)) return true;
  // The same holds for a machine with its own tailscaled. In a rented container, our start script may have installed
  // that.
  if (isForeign(previous.machines[host]) && !findProvider(planned?.provider ?? "")?.container)
    return true;
  // What an earlier installation has left behind is offline. A device that is online runs on some machine, which is
  // another one if the host has answered without claiming it. If its owner was recorded as unknown, it stays so, even
  // when the host no longer answers.
  return (
    device.connectedToControl === true &&
    (hostReports.get(host) !== undefined || recorded !== undefined)
  );
}

/** Returns whether the host is a rented container, and the inventory or the API confirm that this device is in it. */
function isRentedDevice(host: string, device: Device, evidence: TailnetEvidence): boolean {
  const { plan, inventory, devices } = evidence;
  const entry = inventory?.hosts.get(host);
  if (!entry || devices === null) return false;
  const rentsContainers = Boolean(findProvider(entry.provider)?.container);
  if (rentsContainers && device.tags.includes(providerTag(entry.provider, plan.fleetId)))
    return true;
  const names = [deviceName(host, plan.fleetId), entry.ssh.host];
  const expected =
    devices.find(({ addresses }) => addresses.includes(entry.tailnetAddress ?? "")) ??
    devices.find(({ name }) => names.some((one) => isNameOf(one, name)));
  return (
    device === expected && (rentsContainers || (entry.isContainer && entry.provider !== "local"))
  );
}

/** Only the host's own word changes what the stack has once established about a device. */
function ownerToRecord(
  owner: Owner,
  { device, reported, recorded }: DeviceReports,
  marks: FleetMarks,
): Pick<DeviceRecord, "owner" | "tags"> {
  if (recorded && recorded.owner !== "unknown" && !reported)
    return { owner: recorded.owner, tags: recorded.tags };
  const tags = device.tags.toSorted();
  if (owner !== "ours") return { owner: owner === "team" ? owner : "unknown", tags };
  const ourTags = [...marks.tags, ...(recorded?.owner === "ours" ? recorded.tags : [])];
  return { owner, tags: tags.filter((tag) => ourTags.includes(tag)) };
}

/**
 * Returns the two facts that let a later run delete a device, when its host can no longer be asked.
 * `isRental` marks the team's device in a rented container to which the stack has deployed. It is deleted when the host
 * leaves, or its key would stay on somebody else's machine.
 * `isLoggedOut` marks a device that its host has given up, so that a deletion which has failed is repeated.
 */
function flagsToRecord(
  host: string,
  { device, reported, recorded }: DeviceReports,
  evidence: TailnetEvidence,
  { deployed = [], loggedOut = [], uninstalled = [], moved = [] }: KnownDeviceOptions,
): Pick<DeviceRecord, "isRental" | "isLoggedOut"> {
  // What was recorded for another host must not let this one delete the device.
  const last = recorded?.host === host ? recorded : undefined;
  const isDeployed =
    Boolean(evidence.hostReports.get(host)?.release.good) || deployed.includes(host);
  const isRental =
    last?.isRental || (reported === "team" && isDeployed && isRentedDevice(host, device, evidence));
  const isAbandoned = uninstalled.includes(host) && (reported ?? last?.owner) === "ours";
  // A host that reports the device uses it again, unless it has logged out since the probe.
  const isLoggedOut = isAbandoned || (reported ? loggedOut.includes(host) : last?.isLoggedOut);
  return {
    ...(isRental && !moved.includes(host) && { isRental: true }),
    ...(isLoggedOut && { isLoggedOut: true }),
  };
}
