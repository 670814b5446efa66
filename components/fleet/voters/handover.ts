/**
 * The inventory names a leader that does not lead yet. This decides which daemons have to stop leading first, and holds
 * either side if the other cannot change, because half a move leaves two leaders or none. Pure.
 * Example: the lead moves from hub-1 to hub-2, but hub-2 is unreachable. hub-1 is held, and keeps leading. If instead
 * hub-1 is unreachable, hub-2 does not wait for it.
 * Rules: components/fleet/leader/README.md
 */

import { type Facts } from "../../host/facts";
import { NODE_CONF } from "../../host/names";
import { type CommandDecision } from "../conditions/commandDecision";
import { isFlagged } from "../state/leader";
import { follows, isSeenLeading, leads } from "./leadership";
import { mayBeWorking } from "./quorum";
import { type TrustedFacts } from "./trustedFacts";

export interface HandoverHost {
  readonly name: string;
  readonly facts: Facts | undefined;
  /** The decision about the host's `activate`. */
  readonly decision: CommandDecision;
  /** Our software is to be removed from it. */
  readonly isLeaving: boolean;
}

export interface Handover {
  readonly to: string;
  /** Running daemons that have to stop leading first. */
  readonly from: readonly string[];
  /** Hosts that must not change in this run, with the reason. */
  readonly held: ReadonlyMap<string, string>;
}

/**
 * Plans the move of the leader, or returns undefined if it stays.
 * @param former leaders that the stack remembers, and that may still have their flag
 */
export function planHandover(
  hosts: readonly HandoverHost[],
  planned: string | null,
  former: readonly string[],
  trustedFacts: TrustedFacts,
): Handover | undefined {
  const next = hosts.find(({ name }) => name === planned);
  if (!next || next.isLeaving || hasTakenOver(next, former, trustedFacts)) return undefined;
  const old = hosts.filter((host) => host !== next && isOldLeader(host, former));
  // The node.conf of an old daemon differs from ours in any case.
  const isPromoted = !next.facts?.oldDaemon && next.facts?.files[NODE_CONF]?.text !== undefined;
  if (old.length === 0 && former.length === 0 && !isPromoted) return undefined;
  return { to: next.name, from: old.map(({ name }) => name), held: holds(next, old) };
}

function hasTakenOver(
  { name, facts }: HandoverHost,
  former: readonly string[],
  trustedFacts: TrustedFacts,
): boolean {
  if (facts?.oldDaemon && leads(name, facts)) return true;
  // A leader that was replaced while no run reached it still has the flag, but follows its successor.
  if (facts) return isFlagged(facts, true) && !former.includes(follows(name, facts) ?? name);
  return isSeenLeading(name, trustedFacts);
}

/**
 * Returns whether a host has to stop leading first. A daemon that is down does not lead, so the move does not wait for
 * it.
 */
function isOldLeader(host: HandoverHost, former: readonly string[]): boolean {
  const { name, facts, decision, isLeaving } = host;
  if (!facts || decision.kind === "in-order") return false;
  // The probe of a leaving host does not look at its daemon.
  if (isLeaving) return former.includes(name);
  const isRunning = mayBeWorking(name, facts);
  return isRunning && ((!facts.oldDaemon && isFlagged(facts, false)) || leads(name, facts));
}

/** Returns the hosts that wait because another one cannot change: half a move would leave two leaders or none. */
function holds(next: HandoverHost, old: readonly HandoverHost[]): Map<string, string> {
  const stuck = old.find(({ decision }) => decision.kind === "waiting");
  if (next.decision.kind !== "waiting")
    return new Map(stuck ? [[next.name, oldLeaderStays(stuck.name)]] : []);
  const staying = old.filter(({ isLeaving }) => !isLeaving);
  return new Map(staying.map(({ name }) => [name, newLeaderNotReady(next.name)]));
}

export const oldLeaderStays = (host: string): string => `the old leader ${host} has to stop first`;

export const dataNotCopied = (why: string): string =>
  `the leader's data could not be copied to it: ${why}`;

export const newLeaderNotReady = (host: string): string =>
  `it keeps leading until ${host} can take over`;
