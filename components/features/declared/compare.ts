/** Turns the difference between two declarations into a plan. Pure. */

import { matchesLimit } from "../../fleet/common/limit";
import {
  type Change,
  type ChangePlan,
  type PlanEntry,
  type Section,
} from "../../fleet/common/planTypes";
import { restartsForNewHosts } from "../../fleet/leader/newHosts";
import {
  detailIf,
  type Explains,
  explainerFor,
  markEdit,
  type Named,
} from "../../fleet/plan/detail";
import { editsBetween } from "../../fleet/plan/edits";
import { mergeEntries } from "../../fleet/plan/entries";
import { installationChanges } from "../../fleet/plan/installation";
import { loopbacksOf, numbersOf } from "../../fleet/plan/loopbacks";
import { peerListChange, roleChanges, roleOf, type Roles } from "../../fleet/plan/roles";
import { entries } from "./entries";
import { hostDiff } from "./hostDiff";
import { DEVICE_DELETED, idleHosts, mayBeInstalled, returnsWithSameKey } from "./idleHosts";
import { inventoryEntries, isEdited } from "./inventoryKeys";
import { propertyChanges } from "./properties";
import { teamPolicyChanges } from "./teamPolicy";
import { type Declaration, type DeclaredHost, type Properties } from "./types";

/** @param before is undefined if the other commit does not have the stack */
export function comparePlans(before: Declaration | undefined, after: Declaration): ChangePlan {
  const idle = before && idleHosts(before, after);
  const leaving = idle?.leaving ?? [];
  const roles = roleChanges(
    before ? rolesOf(before) : { voters: [], leader: null },
    rolesOf(after),
  );
  const named: Named = {
    hosts: [...leaving, ...[...after.hosts.keys()].filter((name) => !before?.hosts.has(name))],
    voters: roles.movedVoters,
    leaders: roles.movedLeaders,
    hasCommit: before?.settings.source?.commit !== after.settings.source?.commit,
    // The edits of the inventory are named by way of the daemons' copy.
    edits: before && after.copy !== null ? editsBetween(before.inputs, after.inputs) : undefined,
  };
  const ofHosts = [...after.hosts.values()]
    .flatMap((host) => hostEntries(host, before, after, explainerFor(host.plan.name, named)))
    .map((entry) => markEdit(entry, named));
  const ofQuorum = propertyChanges(before ? quorumOf(before) : {}, quorumOf(after)).map((change) =>
    detailIf(change.name !== CANNOT_VOTE && roles.voters !== undefined, change),
  );
  const ofPeers = before && peerListChange(before.peerList, after.peerList);
  const ofKeys = (before ? inventoryEntries(before, after, leaving) : []).map((entry) =>
    entry.name === "p2p_voters" && roles.voters ? { ...entry, isDetail: true as const } : entry,
  );
  return {
    hosts: [...after.hosts.keys()],
    leaving,
    entries: mergeEntries([
      ...entries("members", undefined, [roles.leader, roles.voters, ofPeers, ...ofQuorum]),
      ...(idle?.entries ?? []),
      ...ofHosts,
      ...ofKeys,
      ...entries("outside", undefined, teamPolicyChanges(before, after)),
      ...objectEntries(before, after),
    ]),
    loopbacks: loopbacksOf(after.plan, before && numbersOf(before.plan)),
    voters: after.plan.voters.declared,
    coveredNotes: [],
  };
}

const CANNOT_VOTE = "voters that cannot vote";

const rolesOf = ({ plan }: Declaration): Roles => ({
  leader: plan.coordinator,
  voters: plan.voters.declared,
});

const quorumOf = ({ plan: { voters } }: Declaration): Properties => ({
  [CANNOT_VOTE]: voters.rejected.map(({ node }) => node),
  quorum: String(voters.quorum),
});

function hostEntries(
  host: DeclaredHost,
  before: Declaration | undefined,
  after: Declaration,
  explains: Explains,
): PlanEntry[] {
  const { name, connection, selfManaged } = host.plan;
  const old = before?.hosts.get(name);
  const untrusted =
    connection.hostKey === null &&
    !selfManaged &&
    "gets nothing until its SSH key is pinned: fleet trust";
  if (!before || !old)
    return [
      ...entries("members", name, [...arrival(host, before, after), untrusted]),
      ...deviceEntries(host, before, after),
    ];
  const changes = Object.entries(
    hostDiff(
      old,
      host,
      explains,
      host.plan.coordinator ? whyLeaderRestarts(before, after) : undefined,
    ),
  );
  const isRevoked = old.fingerprint && host.fingerprint && old.fingerprint !== host.fingerprint;
  return [
    ...entries("irreversible", name, [isRevoked && "its certificate is replaced"]),
    ...entries("off", name, [isEdited(name, before, after) && untrusted]),
    ...changes.flatMap(([section, found]) => entries(section as Section, name, found)),
    ...deviceEntries(host, before, after),
  ];
}

function arrival(
  host: DeclaredHost,
  before: Declaration | undefined,
  after: Declaration,
): Change[] {
  const { plan, prepare, activate } = host;
  const role = roleOf(plan);
  if (before?.paused.has(plan.name))
    return [
      {
        text: `returns as ${role}, and gets what it has missed, which may restart its daemon; if it was never deployed, it joins`,
      },
    ];
  const unless =
    before && mayBeInstalled(plan.name, before)
      ? "; if it was deployed before, it keeps its device and tunnel"
      : "";
  const once = plan.selfManaged ? ", once you install its folder" : "";
  const held =
    before && returnsWithSameKey(host, before)
      ? "; if a run has revoked it, it is held until you raise its p2p_key_generation"
      : "";
  return [
    { text: `joins as ${role}${once}${unless}${held}` },
    ...installationChanges(prepare, activate.release, after.plan),
  ];
}

/**
 * Only a probe can tell whether the team has joined a host itself, so both outcomes are named. A new host without an
 * address in the inventory is taken to have no device yet.
 */
function deviceEntries(
  { plan, join }: DeclaredHost,
  before: Declaration | undefined,
  after: Declaration,
): PlanEntry[] {
  const old = (before?.hosts.get(plan.name) ?? before?.paused.get(plan.name))?.join;
  if (!join) return entries("irreversible", plan.name, [old && DEVICE_DELETED]);
  const mayTag = (one: Declaration | undefined): boolean => {
    const patterns = one?.settings.tailnet?.tagHosts ?? [];
    return patterns.length > 0 && matchesLimit(plan.name, patterns);
  };
  const logsIn = old?.tags.join() !== join.tags.join() || old.loginServer !== join.loginServer;
  const mayKeepLogin = !mayTag(after) && (old !== undefined || plan.addresses.tailscale !== null);
  const otherwise = old ? "it keeps its login and its tags" : "the policy admits its address";
  const unlessOwn = mayKeepLogin ? `; if you have joined it yourself, ${otherwise} instead` : "";
  return [
    ...entries("irreversible", plan.name, [
      mayTag(after) &&
        !mayTag(before) &&
        "tailnet: if its device is your own, it gets the fleet's tags in place of its owner",
    ]),
    ...entries("outside", plan.name, [
      logsIn && {
        text: `tailnet: logs in with an auth key for ${join.tags.join(", ")}${unlessOwn}`,
        // The old and the new tags have a line of their own.
        short:
          old &&
          `logs in to the tailnet again${mayKeepLogin ? ", unless you have joined it yourself" : ""}`,
      },
    ]),
  ];
}

function whyLeaderRestarts(before: Declaration, after: Declaration): string | undefined {
  if (before.settings.inventoryCopy === "whole" && after.settings.inventoryCopy !== "whole")
    return "so that it forgets the hosts' logins";
  const hasNewHost = [...after.hosts.values()].some(
    ({ plan }) =>
      !before.plan.hosts.has(plan.name) && !plan.selfManaged && plan.connection.hostKey !== null,
  );
  return hasNewHost && restartsForNewHosts(after.settings, after.plan)
    ? "so that new hosts get training jobs"
    : undefined;
}

const isInOtherStack = (name: string, { plan, hosts, settings }: Declaration): boolean =>
  plan.hosts.get(name)?.action === "deploy" && !hosts.has(name) && settings.state === "present";

function objectEntries(before: Declaration | undefined, after: Declaration): PlanEntry[] {
  return Object.keys({ ...before?.objects, ...after.objects }).flatMap((name) => {
    const [old, now] = [before?.objects[name], after.objects[name]];
    if (!now) {
      // A stack that stops managing the policy, or following a base policy, leaves it as it is.
      const policy = after.settings.tailnet?.policy;
      const isUnmanaged =
        old?.end === "removed" && (!policy?.manage || (old.isOfBase && policy.base === null));
      const hasMoved = old?.host !== undefined && isInOtherStack(old.host, after);
      if (!old || old.end === "kept" || isUnmanaged || (hasMoved && after.settings.cloudflare))
        return [];
      return entries(old.end === "deleted" ? "irreversible" : "outside", undefined, [
        { name, text: old.end, lines: linesOf(old.properties) },
      ]);
    }
    if (!old)
      return entries("outside", undefined, [
        { name, text: "created", lines: linesOf(now.properties) },
      ]);
    const changes = propertyChanges(old.properties, now.properties);
    const text = changes.map((change) => `${change.name} ${change.text}`).join("; ");
    return entries("outside", undefined, [
      text && { name, text, lines: changes.flatMap(({ lines = [] }) => lines) },
    ]);
  });
}

/** Puts the short properties into one line, and a text of several lines below it. */
function linesOf(properties: Properties): string[] {
  const texts = Object.entries(properties).flatMap(([name, value]) =>
    value?.length ? `${name} ${[value].flat().join(", ")}` : [],
  );
  return texts.length === 0 ? [] : texts.join("; ").trim().split("\n");
}
