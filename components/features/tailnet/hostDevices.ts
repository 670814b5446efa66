/**
 * Matches each node to the device that it uses now, and decides whether runs leave that device as it is. A host could
 * lie about its device, so its report is checked against the API and the inventory. Pure.
 * Example: gpu-1's entry has `tailscale_ip: 100.64.0.7`, but the host reports another device. The policy admits the
 * inventory's address.
 * Rules: components/features/tailnet/README.md
 */

import { isGone } from "../../../hosts/plan/action";
import { deviceName } from "../../../hosts/plan/deviceName";
import { hasFolder } from "../../../hosts/plan/selfManaged";
import { type HostPlan } from "../../../hosts/plan/types";
import { counts } from "../../fleet/voters/quorum";
import { type Facts } from "../../host/facts";
import { isNameOf } from "../../host/join";
import { isForeign, type Machine, machineOf } from "../../host/machine";
import { INTERNET, type Peer, subnetPeer } from "./access/selectors";
import { type Device } from "./api";
import {
  type TailnetEvidence,
  markedEntries,
  mayClaim,
  writtenAddress,
} from "./ownership/evidence";
import { type KnownDevice } from "./ownership/knownDevices";
import { sharesAny } from "./ownership/owner";
import { selectorsOf } from "./revocation";
import { type TailnetSurvey } from "./survey";

/** Holds what a host has reported about its device, in this run or an earlier one. */
interface Report {
  readonly name: string | null;
  readonly addresses: readonly string[];
  readonly tags: readonly string[];
}

export interface DeviceSources extends TailnetEvidence {
  readonly hostReports: ReadonlyMap<string, Facts | undefined>;
  readonly known: readonly KnownDevice[];
  /** The tags that the policy is to admit. */
  readonly fleetTags: readonly string[];
  /** This is true in a stack from before 0.8.0, where any device with one of the fleet's tags counts as the fleet's. */
  readonly trustsFleetTags: boolean;
}

export interface HostDevice {
  /**
   * Describes the device, named after its host. It may come from an unverified report, so it is only used to predict
   * lost access.
   */
  readonly peer: Peer;
  readonly machine: Machine | undefined;
  /** The addresses that the inventory or the API confirm. Only these may enter the policy. */
  readonly confirmed: readonly string[];
  /** This is true if the team added the device to the tailnet, even if it has got the fleet's tags since. */
  readonly isTeamDevice: boolean;
  /** This is true if the API says that the device blocks incoming connections. */
  readonly blocksIncoming?: boolean;
}

export type HostDevices = ReadonlyMap<string, HostDevice>;

/** Returns the devices of the nodes that stay, also of skipped hosts whose daemon runs or has run. */
export function findHostDevices(sources: DeviceSources): HostDevices {
  const { plan, hostReports, previous } = sources;
  const entries = markedEntries(sources);
  const admitted = entries ? selectorsOf(entries) : [];
  const isNode = ({ name, action }: HostPlan): boolean =>
    action === "deploy" ||
    Boolean(previous.tailnet.teamDevices?.[name] ?? previous.devices[name]) ||
    // After a lost state, only the policy remembers a stopped host.
    admitted.includes(writtenAddress(name, sources) ?? "") ||
    hostReports.values().some((facts) => counts(facts, name));
  return new Map(
    [...plan.hosts.values()]
      .filter((host) => !isGone(host) && isNode(host))
      .flatMap((host) => {
        const device = deviceOf(host, sources);
        return device ? [[host.name, device] as const] : [];
      }),
  );
}

function deviceOf(host: HostPlan, sources: DeviceSources): HostDevice | undefined {
  const { name } = host;
  const { hostReports, previous, devices, known } = sources;
  const facts = hostReports.get(name);
  const machine = facts ? machineOf(facts, previous.machines[name]) : previous.machines[name];
  // A probe does not ask a Mac's Tailscale.
  const mayRunOwnTailscaled = !facts || facts.init === "launchd" || isForeign(machine);
  const report = facts?.tailnet?.backend ? facts.tailnet : previous.devices[name];
  const found = devices
    ? fromApi(host, report, devices, sources)
    : withoutApi(name, report, sources);
  if (!found) return undefined;
  const { peer } = found;
  const owner = known.find(({ device }) => sharesAny(device.addresses, peer.addresses))?.owner;
  const isAdmitted = sharesAny(peer.addresses, previous.tailnet.teamDevices?.[name]?.addresses);
  return {
    ...found,
    peer: { ...peer, runsSsh: facts?.tailnet?.runsSsh ?? peer.runsSsh },
    machine,
    isTeamDevice:
      mayRunOwnTailscaled && (isAdmitted || (owner !== "ours" && !followsFleet(peer, sources))),
  };
}

/** Returns whether the team has set its device up as a run would, as far as is known. Its tags then admit it. */
function followsFleet(
  { name, tags }: Peer,
  { plan, hostReports, fleetTags, trustsFleetTags }: DeviceSources,
): boolean {
  if (!sharesAny(tags, fleetTags)) return false;
  const hostname = hostReports.get(name)?.tailnet?.hostname;
  if (trustsFleetTags || !hostname) return true;
  return (
    hostname === deviceName(name, plan.fleetId) && tags.every((tag) => fleetTags.includes(tag))
  );
}

type Found = Pick<HostDevice, "peer" | "confirmed" | "blocksIncoming"> | undefined;

function fromApi(
  host: HostPlan,
  report: Report | null | undefined,
  devices: readonly Device[],
  sources: DeviceSources,
): Found {
  const { name } = host;
  const deviceAt = (address: string | null | undefined) =>
    devices.find(({ addresses }) => addresses.includes(address ?? ""));
  const inventoryDevice = deviceAt(writtenAddress(name, sources));
  const previousDevice = deviceAt(sources.previous.tailnet.teamDevices?.[name]?.addresses[0]);
  const names = [deviceName(name, sources.plan.fleetId), host.connection?.host ?? name];
  const deviceByName = devices.find((device) => names.some((one) => isNameOf(one, device.name)));
  const reportedDevice = deviceAt(report?.addresses[0]);
  const verifiedReportedDevice =
    reportedDevice && mayClaim(name, reportedDevice, sources) ? reportedDevice : undefined;
  const deviceForPolicy =
    inventoryDevice ??
    verifiedReportedDevice ??
    previousDevice ??
    (host.action === "deploy" && hasFolder(host) ? deviceByName : undefined);
  // A match by name alone is used only for a host with an installer, or for one that could not be probed.
  const device =
    verifiedReportedDevice ??
    deviceForPolicy ??
    reportedDevice ??
    (sources.hostReports.get(name) ? undefined : deviceByName);
  if (!device) return undefined;
  return {
    peer: { ...peerOf(device), name },
    confirmed: deviceForPolicy?.addresses ?? [],
    blocksIncoming: device.blocksIncomingConnections === true,
  };
}

function withoutApi(
  name: string,
  report: Report | null | undefined,
  sources: DeviceSources,
): Found {
  const address = writtenAddress(name, sources);
  const remembered = sources.previous.tailnet.teamDevices?.[name]?.addresses ?? [];
  const confirmed = address && !remembered.includes(address) ? [address] : remembered;
  if (report && report.addresses.length > 0) {
    const { addresses, tags } = report;
    return { confirmed, peer: { name, addresses, tags, dnsName: report.name ?? undefined } };
  }
  return confirmed.length === 0
    ? undefined
    : { confirmed, peer: { name, kind: "unknown", tags: [], addresses: confirmed } };
}

export function peerOf({ name, user, tags, addresses, sshEnabled }: Device): Peer {
  return {
    name,
    dnsName: name,
    user: user || undefined,
    tags,
    addresses,
    runsSsh: sshEnabled === true,
  };
}

/** Returns everything that a policy can be about: the hosts, the other devices, the subnets and the internet. */
export function allPeers(
  { devices, sharedIn = [] }: TailnetSurvey,
  hosts: HostDevices = new Map(),
): Peer[] {
  const listed = "value" in devices ? devices.value : [];
  const ofHosts = [...hosts.values()].map(({ peer }) => peer);
  const takenAddresses = new Set(ofHosts.flatMap(({ addresses }) => addresses));
  const others = listed
    .filter(({ addresses }) => !addresses.some((address) => takenAddresses.has(address)))
    .map((device) => {
      const [label = ""] = device.name.split(".");
      return { ...peerOf(device), name: hosts.has(label) ? device.name : label };
    });
  const routes = [...new Set(listed.flatMap(({ enabledRoutes }) => enabledRoutes ?? []))].sort();
  const subnets = routes.filter((route) => !route.endsWith("/0"));
  return [
    ...ofHosts,
    ...others,
    ...sharedIn.map(({ name, addresses }): Peer => ({ name, kind: "shared", tags: [], addresses })),
    ...subnets.map(subnetPeer),
    ...(subnets.length < routes.length ? [INTERNET] : []),
  ];
}
