/**
 * A tailnet also has the team's devices, and perhaps other fleets. This says whose an object in it is. Runs and `fleet
 * orphans` ask before they write or delete. Pure.
 * Example: the stack has recorded gpu-2's device, which has the fleet's tag, so it is `ours`. If somebody removes that
 * tag, it becomes `unknown`, and no run deletes it.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { deviceName } from "../../../../hosts/plan/deviceName";
import { type FleetId, inFleet, providerTag } from "../../../../hosts/plan/fleetId";
import { findProvider } from "../../../../hosts/providers";
import { type Owner } from "../../../fleet/membership/owner";
import { type DeviceRecord } from "../../../fleet/state/tailnet";
import { type Device } from "../api";
import { keyDescription } from "../plannedKeys";

/** Lists the marks by which a fleet's objects are recognized. They are the same in all its shards. */
export interface FleetMarks {
  readonly fleetId?: FleetId;
  /** The names of its hosts, former hosts and key classes. */
  readonly names: readonly string[];
  /** The tags that it gives or has given. */
  readonly tags: readonly string[];
  /** The providers whose machines join by a start script, with the fleet's key. */
  readonly selfJoining: readonly string[];
  /** The tags of fleets with another ID, and the addresses that their rules admit. @default none */
  readonly others?: readonly string[];
  /** True if somebody else may have used the same names and tags, so that they prove nothing. @default false */
  readonly areAmbiguous?: boolean;
}

export interface DeviceEvidence {
  readonly kind: "device";
  readonly device: Pick<Device, "hostname" | "tags" | "addresses">;
  /** Says who has logged the device in, according to a host that has it now. */
  readonly reported?: "ours" | "team";
  readonly recorded?: DeviceRecord;
  /** True if its host stays in the fleet. */
  readonly isInUse?: boolean;
}

/** Describes the policy's entries that have this fleet's ID. A second stack with the same ID writes the same ones. */
export interface EntriesEvidence {
  readonly kind: "policy entries";
  /** The devices that depend on the entries, and belong to none of this stack's hosts. */
  readonly strangers: readonly string[];
  /** Says which evidence is missing. */
  readonly doubt?: string;
}

/** Describes a setting that the tailnet has only once: its DNS configuration, or its base policy. */
interface SettingEvidence {
  readonly kind: "setting";
  /** True if the stack has written it before. */
  readonly isRecorded: boolean;
  /** The fleets that have entries in the policy; null if that is not known. */
  readonly fleets: readonly FleetId[] | null;
}

interface KeyEvidence {
  readonly kind: "auth key";
  readonly description: string;
}

export function ownerOf(
  object: DeviceEvidence | KeyEvidence | EntriesEvidence | SettingEvidence,
  marks: FleetMarks,
): Owner {
  switch (object.kind) {
    case "device":
      return ownerOfDevice(object, marks);
    case "auth key":
      return ownerOfKey(object, marks);
    case "policy entries":
      if (object.strangers.length > 0) return "other-stack";
      return object.doubt === undefined ? "ours" : "unknown";
    case "setting":
      if (object.isRecorded) return "ours";
      if (object.fleets === null) return "unknown";
      return marks.fleetId !== undefined && object.fleets.includes(undefined)
        ? "other-stack"
        : "ours";
  }
}

export const sharesAny = (some: readonly string[], others: readonly string[] = []): boolean =>
  some.some((one) => others.includes(one));

/**
 * A host's report counts before the stack's record, and that before a name. The API's tags have to agree with each, or
 * a host that reports somebody else's device could have it deleted.
 */
function ownerOfDevice(
  { device, reported, recorded, isInUse }: DeviceEvidence,
  marks: FleetMarks,
): Owner {
  if (sharesAny(device.tags, marks.others)) return "other-stack";
  const expectedTags = [...marks.tags, ...(recorded?.tags ?? [])];
  const hasOurTag = sharesAny(device.tags, recorded?.owner === "ours" ? expectedTags : marks.tags);
  const claimed = reported ?? recorded?.owner;
  if (claimed === "ours") return hasOurTag ? "ours" : "unknown";
  if (claimed !== "team" && hasOurTag)
    return !marks.areAmbiguous && hasOurName(device, marks) ? "ours" : "unknown";
  // Two fleets may admit one of the team's devices. Once it has left this one, it is the other's.
  if (isInUse) return "team";
  if (sharesAny(device.addresses, marks.others)) return "other-stack";
  const wasRetagged =
    recorded && !reported && device.tags.some((tag) => !expectedTags.includes(tag));
  return wasRetagged ? "unknown" : "team";
}

function hasOurName(device: DeviceEvidence["device"], marks: FleetMarks): boolean {
  const name = device.hostname.toLowerCase();
  return (
    marks.names.some((host) => deviceName(host, marks.fleetId) === name) ||
    looksSelfJoined(device, marks)
  );
}

/** Docker's default host name is hexadecimal. A provider's instance ID is a number, or has other letters too. */
const DOCKER_HOST_NAME = /^(?=.*[a-f])[0-9a-f]+$|^\d{12}$/;

/** Returns whether a device has the tag and the name that our start script gives: the provider and an instance ID. */
export function looksSelfJoined(
  { hostname, tags }: DeviceEvidence["device"],
  { selfJoining, fleetId }: FleetMarks,
): boolean {
  return selfJoining.some((provider) => {
    const prefix = inFleet(`${provider}-`, fleetId);
    const isNamedByDocker =
      findProvider(provider)?.container && DOCKER_HOST_NAME.test(hostname.slice(prefix.length));
    return (
      hostname.toLowerCase().startsWith(prefix) &&
      !isNamedByDocker &&
      tags.includes(providerTag(provider, fleetId))
    );
  });
}

/** Matches the descriptions that runs give their auth keys: `p2p <host or class> <time>`. */
const KEY_OF_A_RUN = /^p2p \S+ \d{8}T?\d*Z?$/;

function ownerOfKey(
  { description }: KeyEvidence,
  { names, fleetId, areAmbiguous }: FleetMarks,
): Owner {
  if (!KEY_OF_A_RUN.test(description)) return "team";
  const isNamed = names.some((name) =>
    description.startsWith(keyDescription(inFleet(name, fleetId), "")),
  );
  return isNamed && !areAmbiguous ? "ours" : "unknown";
}

/**
 * Returns whether the device of a host that has left may be deleted. Besides our own, that is the team's device in a
 * rented container to which the stack has deployed, because its key would stay on somebody else's machine.
 * @param isPolicyUnread is true if the managed policy could not be read, which alone shows whether another fleet admits it
 */
export function mayDelete(
  owner: Owner,
  { isRental }: Pick<DeviceRecord, "isRental">,
  isPolicyUnread = false,
): boolean {
  return owner === "ours" || (owner === "team" && isRental === true && !isPolicyUnread);
}
