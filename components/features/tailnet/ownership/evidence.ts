/**
 * Defines the evidence from which a run tells whose a device is: the inventory, the stack's state, the hosts' reports
 * and the API's list. It also derives the names and tags that mark this fleet. Pure.
 * Example: the rented gpu-1 reports the operator's laptop as its device. `mayClaim` refuses that, because the run logs
 * in from that device's address.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { type CheckedInventory } from "../../../../hosts/checkedInventory";
import { providerTag, tagOf, voterTag } from "../../../../hosts/plan/fleetId";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { findProvider } from "../../../../hosts/providers";
import { type LastDevices } from "../../../fleet/state/lastDevices";
import { type DeviceRecord } from "../../../fleet/state/tailnet";
import { type Facts, type TailnetFact } from "../../../host/facts";
import { isForeign } from "../../../host/machine";
import { type Verdict } from "../../../host/verdict";
import { type Device } from "../api";
import { type OwnedPolicy } from "../mergePolicy";
import { selectorsOf } from "../revocation";
import { type FleetMarks, sharesAny } from "./owner";

type Login = Pick<
  TailnetFact,
  "ours" | "loggedIn" | "fromStartScript" | "nodeId" | "name" | "hostname" | "addresses" | "tags"
>;
type HostReport = Pick<Facts, "init" | "release" | "sshSession"> & {
  readonly tailnet?: Login | null;
};

export interface TailnetEvidence {
  /** The plan of the whole fleet, with the hosts of all shards. */
  readonly plan: FleetPlan;
  readonly inventory: Pick<CheckedInventory, "hosts"> | null | undefined;
  readonly previous: LastDevices;
  /** The names of the key classes. */
  readonly classes: readonly string[];
  /** The facts of the hosts that have answered. */
  readonly hostReports: ReadonlyMap<string, HostReport | undefined>;
  /** The API's list; null if it cannot be read. */
  readonly devices: readonly Device[] | null;
  /** The fleets that have entries in the policy; none if it cannot be read. */
  readonly fleets: readonly OwnedPolicy[];
  /** The tailnet addresses from which the run logs in. */
  readonly operator: readonly string[];
}

export const idOf = ({ nodeId, id }: Device): string => nodeId || id;

/** Returns the tailnet address in a host's entry. */
export const writtenAddress = (host: string, { inventory }: TailnetEvidence): string | undefined =>
  inventory?.hosts.get(host)?.tailnetAddress ?? undefined;

/** Returns the policy's entries that have this fleet's ID. */
export const markedEntries = ({ fleets, plan }: TailnetEvidence): OwnedPolicy | undefined =>
  fleets.find(({ fleetId }) => fleetId === plan.fleetId);

export function fleetMarks(evidence: TailnetEvidence): FleetMarks {
  const { plan, previous, classes, fleets } = evidence;
  const { fleetId } = plan;
  const entries = markedEntries(evidence);
  const hosts = [...plan.hosts.values(), ...Object.values(previous.hosts)];
  const names = [
    ...plan.hosts.keys(),
    ...Object.keys(previous.hosts),
    ...previous.leftNumbers.map(({ node }) => node),
    ...classes,
  ];
  const tags = [
    voterTag(fleetId),
    ...hosts.map(({ provider }) => providerTag(provider, fleetId)),
    ...classes.map((name) => tagOf(name, fleetId)),
    ...Object.keys(entries?.tagOwners ?? {}),
  ];
  return {
    fleetId,
    names: [...new Set(names)],
    tags: [...new Set(tags)],
    selfJoining: classes
      .flatMap((name) => /^(.+)-nodes$/.exec(name)?.[1] ?? [])
      .filter((name) => findProvider(name)),
    others: fleets
      .filter((fleet) => fleet !== entries)
      .flatMap((fleet) => [...Object.keys(fleet.tagOwners), ...selectorsOf(fleet)]),
    // Until a run has been at work in this tailnet, only the team can have given such names and tags.
    areAmbiguous: entries === undefined && !hasJoinedDevices(evidence),
  };
}

/** Returns whether the stack remembers a device that it has joined. */
export const hasJoinedDevices = (evidence: TailnetEvidence): boolean =>
  recordedDevices(evidence).some(({ owner }) => owner === "ours");

/** Returns whether a host reports this device, and the device is not known to belong to another machine. */
export function mayClaim(host: string, device: Device, evidence: TailnetEvidence): boolean {
  const { hostReports, inventory, operator } = evidence;
  const { nodeId, addresses } = hostReports.get(host)?.tailnet ?? {};
  if (nodeId ? nodeId !== idOf(device) : !sharesAny(device.addresses, addresses)) return false;
  if (device.addresses.includes(writtenAddress(host, evidence) ?? "")) return true;
  const written = [...(inventory?.hosts.values() ?? [])].flatMap((one) => one.tailnetAddress ?? []);
  return (
    (device.os || "linux") === "linux" && !sharesAny(device.addresses, [...written, ...operator])
  );
}

/** Returns the devices that the stack remembers. The state of a version before 0.9.0 has them in three other places. */
export function recordedDevices({ previous, plan }: TailnetEvidence): readonly DeviceRecord[] {
  const { devices, leftDevices = {}, teamDevices = {} } = previous.tailnet;
  if (devices) return devices;
  const left = Object.entries(leftDevices).map(
    ([host, { addresses, tag, rentalId }]): DeviceRecord => ({
      host,
      address: addresses[0] ?? "",
      tags: [tag],
      ...(rentalId ? { id: rentalId, owner: "team", isRental: true } : { owner: "ours" }),
    }),
  );
  const current = Object.entries(previous.hosts).flatMap(
    ([host, { tailnet, provider, machine }]): DeviceRecord[] => {
      const ofTeam = teamDevices[host];
      const address = (ofTeam ?? tailnet)?.addresses[0];
      if (address === undefined) return [];
      const tag = providerTag(provider, plan.fleetId);
      if (!ofTeam && !isForeign(machine ?? undefined))
        return [{ host, address, owner: "ours", tags: [tag] }];
      const [id, tags] = [ofTeam?.rentalId, tailnet?.tags ?? []];
      const isTaggedRental =
        findProvider(provider)?.container &&
        tags.includes(tag) &&
        tailnet?.addresses[0] === address;
      return [
        {
          host,
          id,
          address,
          owner: "team",
          tags,
          ...((id || isTaggedRental) && { isRental: true }),
        },
      ];
    },
  );
  return [...current, ...left];
}

/** Adds a join's result, which is newer than the host's facts and the API's list. */
export function withJoin(
  evidence: TailnetEvidence,
  host: string,
  joined: NonNullable<Verdict["tailnet"]>,
): TailnetEvidence {
  const { hostReports, devices } = evidence;
  const facts = hostReports.get(host);
  if (!facts) return evidence;
  const listed = devices?.find(({ addresses }) => sharesAny(addresses, joined.addresses));
  const nodeId = joined.nodeId ?? (listed ? idOf(listed) : "");
  const before = facts.tailnet;
  const loggedIn = !before || before.loggedIn || before.addresses.length === 0;
  const tailnet = { ours: true, hostname: null, ...before, ...joined, nodeId, loggedIn };
  const { addresses, tags } = joined;
  const device = {
    id: "",
    nodeId,
    hostname: "",
    addresses,
    ...listed,
    name: joined.name ?? "",
    tags,
  };
  // A host could name any device here, so its word changes only the one that it had before.
  const isItsOwn = !listed || idOf(listed) === before?.nodeId;
  return {
    ...evidence,
    hostReports: new Map([...hostReports, [host, { ...facts, tailnet }]]),
    devices: devices && isItsOwn ? [...devices.filter((one) => one !== listed), device] : devices,
  };
}
