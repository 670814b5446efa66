/** Whether a host is deployed, and why (or why not). */

import { type CheckedInventory, type Host, isLoopback, isManaged } from "../checkedInventory";
import { quote } from "../finding";
import { deadWord, isGoneWord } from "../status";
import { type Action, type HostPlan } from "./types";

export interface Decision {
  readonly action: Action;
  readonly reason: string;
}

export const ON_LOCALHOST = "localhost: only from that machine itself (p2p:controller)";
/** In a reason, the word of the host's status follows this. */
const STATUS = "status: ";

/** @param controller the host on which the program runs, if it is one of the fleet's */
export function decideAction(
  name: string,
  fleet: CheckedInventory,
  controller: string | undefined,
): Decision {
  const errors = fleet.refused.get(name);
  if (errors) return { action: "refused", reason: errors.join("; ") };
  const host = fleet.hosts.get(name);
  if (!host) return { action: "refused", reason: "not a mapping of keys" };
  const reason = skipReason(host, controller);
  return reason === undefined
    ? { action: "deploy", reason: deployReason(host) }
    : { action: "skip", reason };
}

/** Returns why the file excludes the host, if it does; the status takes precedence. */
export function skipReason(host: Host, controller: string | undefined): string | undefined {
  if (host.status.kind !== "active") return STATUS + host.status.word;
  if (host.p2pEnabled === undefined) return "p2p_enabled is not set";
  if (!host.p2pEnabled) return withNote("p2p_enabled: false", host);
  if (host.role === "proxy") return "role: proxy";
  if (host.ringriftPath === undefined) return "no ringrift_path: no checkout to run";
  if (isLoopback(host.ssh.host) && host.name !== controller && host.p2pManaged !== false)
    return ON_LOCALHOST;
  return undefined;
}

/** Returns whether the host is not in the file, or its status says that it has left for good. */
export function isGone(host: HostPlan | undefined): boolean {
  if (host === undefined) return true;
  if (host.action !== "skip") return false;
  return (
    host.leaving || (host.reason.startsWith(STATUS) && isGoneWord(host.reason.slice(STATUS.length)))
  );
}

/**
 * Decides like `isGone`, but an error in a retired host's entry, such as a deleted `ssh_host`, does not keep it a
 * member.
 */
export function losesCertificate(host: HostPlan | undefined): boolean {
  return isGone(host) || (host?.action === "refused" && host.markedGone === true);
}

function deployReason(host: Host): string {
  if (isManaged(host)) return withNote(STATUS + host.status.word, host);
  const why = host.p2pManaged === false ? "p2p_managed: false" : "macOS";
  return withNote(`${why}: its team installs it`, host);
}

function withNote(reason: string, host: Host): string {
  const dead = deadWord(host.note);
  return dead === undefined ? reason : `${reason}; the note says ${quote(dead)}`;
}
