/** Says what happens to the hosts that a commit does not deploy: they leave, are paused, or stay off. Pure. */

import { isGone } from "../../../hosts/plan/action";
import { type PlanEntry } from "../../fleet/common/planTypes";
import { keySourceOf, withoutComment } from "../../fleet/membership/certificates";
import { DROPPED, REMOVED } from "../../fleet/plan/entries";
import { entries } from "./entries";
import { isEdited } from "./inventoryKeys";
import { mayHaveRun } from "./pausedHosts";
import { type Declaration, type DeclaredHost } from "./types";

export const DEVICE_DELETED = "tailnet: its device is deleted, unless that is your own machine's";

export function idleHosts(before: Declaration, after: Declaration) {
  const names = [...new Set([...before.plan.hosts.keys(), ...after.plan.hosts.keys()])].filter(
    (name) => !after.hosts.has(name),
  );
  const leaving = names.filter((name) => leaves(name, before, after));
  const describe = (name: string) =>
    (leaving.includes(name) ? departure : standstill)(name, before, after);
  return { leaving, entries: names.flatMap(describe) };
}

/** Returns whether a run logs in to the host to remove what it has of ours. */
function isUninstalled(name: string, { plan, settings }: Declaration): boolean {
  const host = plan.hosts.get(name);
  if (!host?.connection?.hostKey) return false;
  return host.action === "deploy" ? settings.state === "absent" && !host.selfManaged : host.leaving;
}

function leaves(name: string, before: Declaration, after: Declaration): boolean {
  const [old, host] = [before.plan.hosts.get(name), after.plan.hosts.get(name)];
  if (!isGone(host) && !(after.settings.state === "absent" && host?.action === "deploy"))
    return false;
  if (old?.action === "deploy") return before.hosts.has(name);
  return !isGone(old) || (isUninstalled(name, after) && !isUninstalled(name, before));
}

function departure(name: string, before: Declaration, after: Declaration): PlanEntry[] {
  const old = before.hosts.get(name) ?? before.paused.get(name);
  const [host, isRemoved] = [after.plan.hosts.get(name), isUninstalled(name, after)];
  if (!old)
    return entries("irreversible", name, [
      !isGone(before.plan.hosts.get(name)) &&
        "leaves the fleet, and loses whatever access it still has: certificate, tailnet device and tunnel",
      isRemoved && "its daemon and our files are removed, if it has them",
    ]);
  const successor = after.hosts
    .values()
    .find((one) => !before.hosts.has(one.plan.name) && isSameMachine(one, old));
  const unvisited = host ? "leaves the fleet; its daemon is not stopped" : DROPPED;
  return entries("irreversible", name, [
    successor ? `is renamed to ${successor.plan.name}` : isRemoved ? REMOVED : unvisited,
    old.fingerprint && host?.action !== "deploy" && "its certificate is revoked",
    old.join && !successor && (isRemoved || old.fingerprint) && DEVICE_DELETED,
  ]);
}

const isSameMachine = (
  { plan: { connection: one } }: DeclaredHost,
  { plan: { connection: other } }: DeclaredHost,
): boolean =>
  one.hostKey !== null &&
  one.hostKey === other.hostKey &&
  one.host === other.host &&
  one.port === other.port;

function standstill(name: string, before: Declaration, after: Declaration): PlanEntry[] {
  const [old, host] = [before.hosts.get(name), after.plan.hosts.get(name)];
  if (!host) return [];
  if (host.action === "deploy") return entries("members", name, [old && "moves to another stack"]);
  const wasOff = before.plan.hosts.get(name)?.action !== "deploy";
  const hadCertificate = (old ?? before.paused.get(name))?.fingerprint;
  return [
    ...entries("irreversible", name, [
      host.markedGone && hadCertificate && "its certificate is revoked",
    ]),
    ...entries("members", name, [old && `is left as it is from now on: ${host.reason}`]),
    ...entries("off", name, [
      wasOff && isEdited(name, before, after) && `stays off: ${host.reason}`,
    ]),
  ];
}

/** Returns whether a host that is off may still have what an earlier run gave it. */
export function mayBeInstalled(name: string, { plan, inventory }: Declaration): boolean {
  const host = plan.hosts.get(name);
  if (host?.action === "deploy" || isGone(host)) return false;
  return host?.action === "refused" || mayHaveRun(inventory.fleet?.hosts.get(name));
}

/** Returns whether a host whose entry was marked as gone would get its former certificate. */
export function returnsWithSameKey(
  { plan, fingerprint }: DeclaredHost,
  before: Declaration,
): boolean {
  const old = before.inventory.fleet?.hosts.get(plan.name);
  if (!old || fingerprint === undefined || !isGone(before.plan.hosts.get(plan.name))) return false;
  const { hostKey, generation } = keySourceOf(plan);
  return hostKey === withoutComment(old.ssh.hostKey) && generation <= (old.keyGeneration ?? 1);
}
