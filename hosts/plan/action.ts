/** Decides whether a host is deployed, skipped, or refused because its entry has errors, and gives the reason. */

import { type CheckedInventory, type Host, isLoopback, isManaged } from "../checkedInventory";
import { quote } from "../finding";
import { deadWord, isGoneWord } from "../status";
import {
  type DeployHostPlan,
  type FleetPlan,
  type HostPlan,
  type PlannedAction,
  type SkipKind,
} from "./types";

export interface HostDecision {
  readonly action: PlannedAction;
  /** Set for a skipped host. */
  readonly skipKind?: SkipKind;
  /** The same for people, and also for hosts that are deployed or refused. */
  readonly reason: string;
}

/**
 * Decides what to do with one host.
 * @param controller the host on which Pulumi runs, if that machine is in the inventory
 */
export function decideAction(
  name: string,
  fleet: CheckedInventory,
  controller: string | undefined,
): HostDecision {
  const errors = fleet.refused.get(name);
  if (errors) return { action: "refused", reason: errors.join("; ") };
  const host = fleet.hosts.get(name);
  if (!host) return { action: "refused", reason: "not a mapping of keys" };
  const skipKind = skipKindOf(host, controller);
  return skipKind === undefined
    ? { action: "deploy", reason: deployReason(host) }
    : { action: "skip", skipKind, reason: SKIP_REASONS[skipKind](host) };
}

/** Returns why the file excludes the host, if it does; the status takes precedence. */
export function skipKindOf(host: Host, controller: string | undefined): SkipKind | undefined {
  if (host.status.kind !== "active") return isGoneWord(host.status.word) ? "gone" : "inactive";
  if (!host.p2pEnabled) return "not-enabled";
  if (host.role === "proxy") return "proxy";
  if (host.ringriftPath === undefined) return "no-checkout";
  if (isLoopback(host.ssh.host) && host.name !== controller && host.p2pManaged !== false)
    return "on-localhost";
  return undefined;
}

const statusText = ({ status }: Host): string => `status: ${status.word}`;

const SKIP_REASONS: Record<SkipKind, (host: Host) => string> = {
  gone: statusText,
  inactive: statusText,
  "not-enabled": (host) =>
    host.p2pEnabled === undefined ? "p2p_enabled is not set" : withNote("p2p_enabled: false", host),
  proxy: () => "role: proxy",
  "no-checkout": () => "no ringrift_path: no checkout to run",
  "on-localhost": () => "localhost: only from that machine itself (p2p:controller)",
};

/**
 * Returns whether a host has left the fleet: it is not in the file, or its status says so, even in an entry that has an
 * error. A host that is stopped, skipped or unreachable has not left.
 * @param host from the plan of the whole fleet, so that a host of another shard has not left
 */
export function isGone(host: HostPlan | undefined): boolean {
  if (host === undefined) return true;
  if (host.action === "deploy") return false;
  if (host.action === "refused") return host.markedGone === true;
  return host.leaving || host.skipKind === "gone";
}

function deployReason(host: Host): string {
  if (isManaged(host)) return withNote(statusText(host), host);
  const why = host.p2pManaged === false ? "p2p_managed: false" : "macOS";
  return withNote(`${why}: its team installs it`, host);
}

/** Adds a warning to the reason if the host's `note` suggests that the machine no longer exists. */
function withNote(reason: string, host: Host): string {
  const dead = deadWord(host.note);
  return dead === undefined ? reason : `${reason}; the note says ${quote(dead)}`;
}

export function deployedHosts(plan: FleetPlan): DeployHostPlan[] {
  return [...plan.hosts.values()].filter((host) => host.action === "deploy");
}
