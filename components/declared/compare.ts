/** Turns the difference between two declarations into a plan. Pure. */

import { isGone } from "../../hosts/plan/action";
import { restartsForNewHosts } from "../fleet/leader/newHosts";
import { matchesLimit } from "../fleet/limit";
import { DROPPED, mergeEntries, REMOVED } from "../fleet/plan/entries";
import { type Change, type ChangePlan, type PlanEntry, type Section } from "../fleet/plan/types";
import { shownName } from "../host/serviceNames";
import { hostDiff, servicesOf } from "./hostDiff";
import { propertyChanges } from "./properties";
import { type Declaration, type DeclaredHost, type Properties } from "./types";

const entries = (
  section: Section,
  host: string | undefined,
  changes: readonly (Change | string | false | undefined)[],
): PlanEntry[] =>
  changes.flatMap((change) =>
    change
      ? {
          section,
          hosts: host === undefined ? [] : [host],
          ...(typeof change === "string" ? { text: change } : change),
        }
      : [],
  );

/** @param before is undefined if the other commit does not have the stack */
export function comparePlans(before: Declaration | undefined, after: Declaration): ChangePlan {
  const gone = [...(before?.plan.hosts.values() ?? [])]
    .filter((host) => before?.hosts.has(host.name) || (host.action !== "deploy" && !isGone(host)))
    .flatMap(({ name }) => (after.hosts.has(name) ? [] : name));
  const leaving = gone.filter((name) => hasLeft(name, after));
  return {
    hosts: [...after.hosts.keys()],
    leaving,
    entries: mergeEntries([
      ...entries(
        "members",
        undefined,
        propertyChanges(before ? rolesOf(before) : {}, rolesOf(after)),
      ),
      ...(before ? gone.flatMap((name) => departure(name, before, after)) : []),
      ...[...after.hosts.values()].flatMap((host) => hostEntries(host, before, after)),
      ...objectEntries(before, after),
    ]),
    coveredNotes: [],
  };
}

function hasLeft(name: string, { plan, settings }: Declaration): boolean {
  const host = plan.hosts.get(name);
  return isGone(host) || (settings.state === "absent" && host?.action === "deploy");
}

const rolesOf = ({ plan: { voters, coordinator }, peers }: Declaration): Properties => ({
  leader: coordinator ?? undefined,
  voters: voters.declared,
  "voters that cannot vote": voters.rejected.map(({ node }) => node),
  quorum: String(voters.quorum),
  "output peers": peers,
});

function departure(name: string, before: Declaration, after: Declaration): PlanEntry[] {
  const [old, host] = [before.hosts.get(name), after.plan.hosts.get(name)];
  if (!hasLeft(name, after)) {
    const text =
      host?.action === "deploy"
        ? "moves to another stack"
        : `is left as it is from now on: ${host?.reason}`;
    return entries("members", name, [old && text]);
  }
  if (!old)
    return entries("irreversible", name, [
      "leaves the fleet, and loses whatever access it still has",
    ]);
  const isUninstalled = host?.action === "deploy" || host?.leaving === true;
  const isRemoved = isUninstalled && !old.plan.selfManaged;
  const successor = [...after.hosts.values()].find(
    (one) => !before.hosts.has(one.plan.name) && isSameMachine(one, old),
  );
  const unvisited = host ? "leaves the fleet; its daemon is not stopped" : DROPPED;
  return entries("irreversible", name, [
    successor ? `is renamed to ${successor.plan.name}` : isRemoved ? REMOVED : unvisited,
    old.fingerprint && host?.action !== "deploy" && "its certificate is revoked",
    old.join && !successor && (isRemoved || old.fingerprint) && DEVICE_DELETED,
  ]);
}

const DEVICE_DELETED = "tailnet: its device is deleted, unless that is your own machine's";

const isSameMachine = (
  { plan: { connection: one } }: DeclaredHost,
  { plan: { connection: other } }: DeclaredHost,
): boolean =>
  one.hostKey !== null &&
  one.hostKey === other.hostKey &&
  one.host === other.host &&
  one.port === other.port;

function hostEntries(
  host: DeclaredHost,
  before: Declaration | undefined,
  after: Declaration,
): PlanEntry[] {
  const { name, connection, selfManaged } = host.plan;
  const old = before?.hosts.get(name);
  const untrusted =
    connection.hostKey === null &&
    !selfManaged &&
    "gets nothing until its SSH key is pinned: fleet trust";
  if (!before || !old)
    return [
      ...entries("members", name, [...installation(host), untrusted]),
      ...deviceEntries(host, before, after),
    ];
  const changes = Object.entries(
    hostDiff(old, host, host.plan.coordinator ? whyLeaderRestarts(before, after) : undefined),
  );
  const isRevoked = old.fingerprint && host.fingerprint && old.fingerprint !== host.fingerprint;
  return [
    ...entries("irreversible", name, [isRevoked && "its certificate is replaced"]),
    ...changes.flatMap(([section, found]) => entries(section as Section, name, found)),
    ...deviceEntries(host, before, after),
  ];
}

function installation(host: DeclaredHost): Change[] {
  const { plan, prepare } = host;
  const role = plan.coordinator ? "the leader" : plan.voter ? "a voter" : "a worker";
  const manager = prepare.manager === "own" ? "our own supervisord" : prepare.manager;
  const services = ["the daemon", ...servicesOf(host).map(({ name }) => shownName(name))];
  const open = prepare.firewall?.openPort;
  return [
    { text: `joins as ${role}${plan.selfManaged ? ", once you install its folder" : ""}` },
    { name: `services under ${manager}`, text: services.join(", ") },
    ...(open ? [{ name: "firewall opens to any address", text: `tcp:${open}` }] : []),
  ];
}

/** Only a probe can tell whether a host with an address in the inventory runs the team's own tailscaled. */
function deviceEntries(
  { plan, join }: DeclaredHost,
  before: Declaration | undefined,
  after: Declaration,
): PlanEntry[] {
  const old = before?.hosts.get(plan.name)?.join;
  if (!join) return entries("irreversible", plan.name, [old && DEVICE_DELETED]);
  const mayTag = (one: Declaration | undefined): boolean => {
    const patterns = one?.settings.tailnet?.tagHosts ?? [];
    return patterns.length > 0 && matchesLimit(plan.name, patterns);
  };
  const logsIn = old?.tags.join() !== join.tags.join() || old.loginServer !== join.loginServer;
  const unlessOwn =
    plan.addresses.tailscale === null || mayTag(after)
      ? ""
      : "; if you have joined it yourself, the policy admits its address instead";
  return [
    ...entries("irreversible", plan.name, [
      mayTag(after) &&
        !mayTag(before) &&
        "tailnet: if its device is your own, it gets the fleet's tags in place of its owner",
    ]),
    ...entries("outside", plan.name, [
      logsIn && `tailnet: logs in with an auth key for ${join.tags.join(", ")}${unlessOwn}`,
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

function objectEntries(before: Declaration | undefined, after: Declaration): PlanEntry[] {
  return Object.keys({ ...before?.objects, ...after.objects }).flatMap((name) => {
    const [old, now] = [before?.objects[name], after.objects[name]];
    if (!now) {
      const isIdle =
        old?.host !== undefined && !after.hosts.has(old.host) && !hasLeft(old.host, after);
      // A stack that stops managing the policy leaves it as it is.
      const isUnmanaged = old?.end === "removed" && !after.settings.tailnet?.policy.manage;
      if (!old || old.end === "kept" || isUnmanaged || (isIdle && after.settings.cloudflare))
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
    const losesName = changes.some((change) => change.name === "DNS name");
    return entries(losesName ? "irreversible" : "outside", undefined, [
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
