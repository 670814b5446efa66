/**
 * Two stacks with the same fleet ID would overwrite each other's entries in the tailnet's policy. This looks for
 * strangers: devices that depend on those entries, but belong to none of this stack's hosts. Pure.
 * Example: somebody copies prod's settings for other machines. prod's running voters are strangers to the copy, so its
 * run is refused. If prod only loses its state, its hosts report those devices, and its run goes on.
 * Rules: components/features/tailnet/ownership/README.md
 */

import { voterTag } from "../../../../hosts/plan/fleetId";
import { hasFolder } from "../../../../hosts/plan/selfManaged";
import { findLosses, type TailnetChange } from "../access/losses";
import { type Device } from "../api";
import { peerOf } from "../hostDevices";
import { selectorsOf } from "../revocation";
import {
  type TailnetEvidence,
  fleetMarks,
  hasJoinedDevices,
  markedEntries,
  recordedDevices,
} from "./evidence";
import { devicesExcept, type KnownDevice, knownDevices } from "./knownDevices";
import { type EntriesEvidence, looksSelfJoined, sharesAny } from "./owner";

/** `harm` says what a run would do to the strangers. */
export type EntriesFinding = EntriesEvidence & { readonly harm?: string };

const NO_SIGN: EntriesFinding = { kind: "policy entries", strangers: [] };
const TAKES_ACCESS = "would take access from";

const finding = (harm: string, devices: readonly Device[]): EntriesFinding | undefined =>
  devices.length === 0 ? undefined : { ...NO_SIGN, harm, strangers: devices.map(shortName) };

export const shortName = ({ name, hostname, addresses, nodeId }: Device): string =>
  name.split(".")[0] || hostname || (addresses[0] ?? nodeId);

/** Returns whether the state shows that this stack has written the entries or, where there are none, given the tags. */
export function hasRecordOfEntries(evidence: TailnetEvidence, managesPolicy: boolean): boolean {
  if (evidence.previous.tailnet.policy !== null) return true;
  if (managesPolicy && markedEntries(evidence)) return false;
  const tag = voterTag(evidence.plan.fleetId);
  const hasTaggedVoter = recordedDevices(evidence).some(
    ({ owner, tags }) => owner === "team" && tags.includes(tag),
  );
  return hasJoinedDevices(evidence) || hasTaggedVoter;
}

/** Returns whether a fleet with this ID is in the tailnet, and only the hosts can tell if it is this stack's. */
export function needsHosts(evidence: TailnetEvidence, managesPolicy: boolean): boolean {
  const hasVoter = evidence.devices?.some(({ tags }) =>
    tags.includes(voterTag(evidence.plan.fleetId)),
  );
  return (
    Boolean(markedEntries(evidence) ?? hasVoter) && !hasRecordOfEntries(evidence, managesPolicy)
  );
}

/**
 * Weighs the evidence about the entries.
 * @param change what this stack's entries would make of the policy; undefined if it stays as it is
 */
export function examineEntries(
  evidence: TailnetEvidence,
  managesPolicy: boolean,
  change?: TailnetChange,
): EntriesFinding {
  const entries = markedEntries(evidence);
  const situation = {
    evidence,
    change,
    known: knownDevices(evidence),
    admitted: entries ? selectorsOf(entries) : [],
  };
  const examine = hasRecordOfEntries(evidence, managesPolicy) ? withRecord : withoutRecord;
  return examine(situation) ?? NO_SIGN;
}

interface Situation {
  readonly evidence: TailnetEvidence;
  readonly change: TailnetChange | undefined;
  readonly known: readonly KnownDevice[];
  /** The tags and addresses that the entries admit now. */
  readonly admitted: readonly string[];
}

const isConnected = ({ connectedToControl }: Device): boolean => connectedToControl === true;

/** Returns the devices in `from` that the change takes access from, to a device in `to`. */
function losingAccess(
  from: readonly Device[],
  to: readonly Device[],
  change: TailnetChange | undefined,
): Device[] {
  if (!change || from.length === 0 || to.length === 0) return [];
  const targets = to.map(({ name }) => name);
  const losses = findLosses(change, [...new Set([...from, ...to])].map(peerOf));
  return from.filter(({ name }) =>
    losses.some(
      (loss) =>
        loss.from.includes(name) && loss.to.some((one) => one !== name && targets.includes(one)),
    ),
  );
}

/**
 * Another stack may have taken the entries over since. Stray devices alone do not show that: the entries also have to
 * admit a tag or an address that this stack has never used, and a stranger has to depend on them for a strange voter.
 */
function withRecord({ evidence, change, known, admitted }: Situation): EntriesFinding | undefined {
  const own = known.filter(({ owner, isFormer }) => owner !== "unknown" || !isFormer);
  // Each write replaces all addresses, so no other stack has written while one of this fleet's is there.
  if (own.some(({ device }) => sharesAny(device.addresses, admitted))) return undefined;
  const ownTags = [
    ...fleetMarks({ ...evidence, fleets: [] }).tags,
    ...own.flatMap(({ record }) => record.tags),
  ];
  const ownAddresses = Object.values(evidence.previous.tailnet.teamDevices ?? {}).flatMap(
    ({ addresses }) => addresses,
  );
  if (admitted.every((one) => ownTags.includes(one) || ownAddresses.includes(one)))
    return undefined;
  const strangers = devicesExcept(own, evidence).filter(
    (device) => isConnected(device) && sharesAny([...device.tags, ...device.addresses], admitted),
  );
  const possibleVoters = strangers.filter(
    ({ tags, addresses }) =>
      tags.includes(voterTag(evidence.plan.fleetId)) || sharesAny(addresses, admitted),
  );
  return finding(TAKES_ACCESS, losingAccess(strangers, possibleVoters, change));
}

/** The stack is new, has lost its state, or turns the tailnet on. Two inventories may use the same names. */
function withoutRecord(situation: Situation): EntriesFinding | undefined {
  const { evidence, change, known, admitted } = situation;
  const { plan, hostReports, devices } = evidence;
  const servesOurHosts = known.some(
    ({ device, matchedBy, owner }) =>
      matchedBy === "report" && (owner === "ours" || sharesAny(device.addresses, admitted)),
  );
  if (devices === null)
    return admitted.length === 0 || (servesOurHosts && !change)
      ? undefined
      : { ...NO_SIGN, doubt: "the tailnet's devices cannot be read" };
  // A probe does not ask a Mac's Tailscale, so a Mac's answer rules no device out.
  const possible = known.filter(
    ({ host, matchedBy }) =>
      matchedBy === "report" || !hostReports.get(host) || hostReports.get(host)?.init === "launchd",
  );
  if (servesOurHosts) {
    const marks = fleetMarks(evidence);
    const strangers = devicesExcept(known, evidence).filter(
      (device) => isConnected(device) && !looksSelfJoined(device, marks),
    );
    const isNode = ({ tags, addresses }: Device) => sharesAny([...tags, ...addresses], admitted);
    const ownNodes = known.filter(({ device }) => isNode(device));
    // With the leader and most nodes, this is the same fleet, and the others have been dropped from its inventory.
    const isSameFleet =
      ownNodes.some((one) => one.host === plan.coordinator && possible.includes(one)) &&
      ownNodes.length > strangers.filter(isNode).length;
    if (isSameFleet) return withRecord(situation);
    return harmTo(devicesExcept(possible, evidence).filter(isConnected), situation);
  }

  const awaited = possible.filter(({ host, matchedBy }) => {
    const planned = plan.hosts.get(host);
    return (
      ["name", "record"].includes(matchedBy) && planned?.action === "deploy" && !hasFolder(planned)
    );
  });
  const doubt = `no answer came from ${[...new Set(awaited.map(({ host }) => host))].join(", ")}`;
  return (
    harmTo(devicesExcept(possible, evidence), situation) ??
    (harmTo(
      awaited.map(({ device }) => device),
      situation,
    ) && { ...NO_SIGN, doubt })
  );
}

function harmTo(
  strangers: readonly Device[],
  { evidence, change, known, admitted }: Situation,
): EntriesFinding | undefined {
  const staying = devicesExcept(
    known.filter(({ hasLeft }) => hasLeft),
    evidence,
  );
  const running = strangers.filter(isConnected);
  const voters = running.filter(({ tags }) => tags.includes(voterTag(evidence.plan.fleetId)));
  const isAdmitted = ({ addresses }: Device): boolean => sharesAny(addresses, admitted);
  const admitsOurs = known.some(({ device }) => isAdmitted(device) && !strangers.includes(device));
  return (
    finding(TAKES_ACCESS, losingAccess(strangers, staying, change)) ??
    // Two fleets with the same ID may need the same access today, but would cut each other off in a later run.
    finding("would share its tags with the running voters", voters) ??
    finding("would share its rules with", admitsOurs ? [] : running.filter(isAdmitted))
  );
}
