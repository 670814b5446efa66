/**
 * Works out who leads now from what the daemons report, for the recap, `fleet status` and `fleet leader` alike. Pure.
 * Example: SSH does not reach hub-1, but hub-2 follows it, and heard from it 10 s ago. The state is `one`, with hub-1
 * as an `indirect` leader. After a minute of silence it is `none`.
 * Rules: components/fleet/leader/README.md
 */

import { type Facts } from "../../host/facts";
import { NODE_CONF } from "../../host/names";
import { formerId } from "../../host/oldDaemon";
import { isFlagged } from "../state/leader";
import { type LeadershipState } from "../state/recapWords";
import { CRASH_LOOP, hasDaemon, isAlive } from "./quorum";
import { type TrustedFacts } from "./trustedFacts";

export type { LeadershipState };

/** Daemons get this many seconds after their start to agree on a leader. */
export const GRACE_SECONDS = 120;
/** A heartbeat shows for this many seconds, or four intervals, that its sender is alive. */
const RECENT_SECONDS = 60;

export interface Leadership {
  readonly state: LeadershipState;
  /** The host that the inventory chooses; null without a coordinator. */
  readonly planned: string | null;
  /** Nodes that lead now. */
  readonly leaders: readonly string[];
  /** Leaders that could not be asked, but that their followers hear from. */
  readonly indirect: readonly string[];
  /** Daemons that do not lead, by the leader that they name; null: they name none. */
  readonly followers: readonly { readonly leader: string | null; readonly hosts: string[] }[];
  /** Hosts whose daemon gave no answer about leadership. */
  readonly silent: readonly string[];
}

export interface LeaderObservation {
  readonly planned: string | null;
  /** Facts of every host in view; undefined for one that could not be probed. */
  readonly facts: ReadonlyMap<string, Facts | undefined>;
  /** Hosts whose daemon this run has just started. @default none */
  readonly started?: ReadonlySet<string>;
}

interface Report {
  readonly node: string;
  readonly leads: boolean;
  readonly follows: string | null;
}

export function judgeLeadership(observation: LeaderObservation): Leadership {
  const { planned, facts } = observation;
  const nodes = [...facts.keys()].sort();
  const byFormerId = new Map(nodes.map((node) => [formerId(node, facts.get(node)), node]));
  const reports = nodes
    .flatMap((node) => reportOf(node, facts.get(node)) ?? [])
    .map((one) => ({ ...one, follows: byFormerId.get(one.follows ?? "") ?? one.follows }));
  const direct = reports.filter(({ leads }) => leads).map(({ node }) => node);
  const following = reports.filter(({ leads }) => !leads);
  const named = [...new Set(following.map(({ follows }) => follows))].sort();
  // Followers name an old leader for a while after a move, so their word counts only once the new one has settled.
  const isSettling = [planned, ...direct].some((node) => isStarting(node, observation));
  const indirect = named.filter(
    (node): node is string =>
      node !== null && (node === planned || !isSettling) && isNamedByFollowers(node, facts),
  );
  const leaders = [...direct, ...indirect].sort();
  const answered = new Set(reports.map(({ node }) => node));
  return {
    state: stateOf(leaders, reports, observation),
    planned,
    leaders,
    indirect,
    followers: named.map((leader) => ({
      leader,
      hosts: following.filter(({ follows }) => follows === leader).map(({ node }) => node),
    })),
    silent: nodes.filter((node) => !answered.has(node)),
  };
}

/** Returns true for the states in which the fleet cannot train, or assigns work twice. */
export function isBroken({ state }: Pick<Leadership, "state">): boolean {
  return state === "none" || state === "several";
}

/** Returns whether the node's own daemon says that it leads. */
export function leads(node: string, facts: Facts | undefined): boolean {
  return reportOf(node, facts)?.leads ?? false;
}

/** Returns the leader that the node's daemon names, unless it leads itself. */
export function follows(node: string, facts: Facts | undefined): string | null {
  const report = reportOf(node, facts);
  return report && !report.leads ? report.follows : null;
}

/** Returns whether the planned leader still has a follower's release, with which it never leads. */
export function lacksFlag(facts: Facts | undefined): boolean {
  return facts?.files[NODE_CONF] !== undefined && !facts.oldDaemon && !isFlagged(facts, true);
}

/** Returns whether the planned leader has been prepared for a move that is not finished. */
export function awaitsLead(node: string, facts: Facts | undefined): boolean {
  // A forwarder watches for the absence of the leader that it was given, unless that is its own node.
  const isAssigned = facts?.paths?.error === null && !facts.paths.absence;
  return isAssigned && (lacksFlag(facts) || (follows(node, facts) ?? node) !== node);
}

/**
 * Returns true for a node that could not be asked, while a daemon names it as its leader and has just heard from it.
 */
export function isNamedByFollowers(node: string, facts: LeaderObservation["facts"]): boolean {
  const own = facts.get(node);
  if (reportOf(node, own) || (own && !hasDaemon(own))) return false;
  return [...facts].some(
    ([peer, found]) => reportOf(peer, found)?.follows === node && hears(found, node),
  );
}

/**
 * Does the same as `isNamedByFollowers` for decisions that change hosts, in which a worker's word must not count.
 * @param own the node's own facts, if it was probed
 */
export function isSeenLeading(node: string, trustedFacts: TrustedFacts, own?: Facts): boolean {
  return isNamedByFollowers(node, new Map([...trustedFacts, [node, own]]));
}

/** Returns whether all of these voters answer, and none of them hears one of the leaders. */
export function areGone(
  leaders: readonly string[],
  voters: readonly string[],
  found: ReadonlyMap<string, Facts>,
): boolean {
  const haveAnswered = voters.length > 0 && voters.every((name) => found.get(name)?.status);
  return haveAnswered && !leaders.some((name) => isNamedByFollowers(name, found));
}

function reportOf(node: string, facts: Facts | undefined): Report | undefined {
  const id = formerId(node, facts) ?? node;
  if (!facts || !isAlive(id, facts)) return undefined;
  const { health, status } = facts;
  const role = health?.role ?? status?.role ?? null;
  if (role === null) return undefined;
  // A daemon that `preferred_leader` names acts as leader whatever its role says.
  const effective = status?.effectiveLeaderId ?? null;
  return {
    node,
    leads: role === "leader" || effective === id,
    follows: health?.leaderId ?? status?.leaderId ?? effective,
  };
}

/**
 * Returns whether a host has a recent heartbeat of the node, and its forwarder sees no failure. Daemons name a dead
 * leader for minutes.
 */
function hears(facts: Facts | undefined, node: string): boolean {
  const peer = facts?.paths?.watched[node];
  const isCutOff = peer?.up.length === 0 || peer?.daemon === "connection refused";
  return !isCutOff && (facts?.status?.heard[node] ?? Infinity) <= RECENT_SECONDS;
}

function stateOf(
  leaders: readonly string[],
  reports: readonly Report[],
  observation: LeaderObservation,
): LeadershipState {
  if (leaders.length > 0) return leaders.length === 1 ? "one" : "several";
  const { planned, facts, started } = observation;
  const running = [...facts.keys()].filter(
    (node) => hasDaemon(facts.get(node)) || isStarting(node, observation),
  );
  const isNewFleet = running.length > 0 && running.every((node) => isStarting(node, observation));
  const leaderService = planned === null ? undefined : facts.get(planned)?.service?.state;
  const hasEnded = leaderService === "failed" || leaderService === "stopped";
  const isHeld = planned !== null && !started?.has(planned) && lacksFlag(facts.get(planned));
  if (!isHeld && ((isNewFleet && !hasEnded) || isStarting(planned, observation))) return "waiting";
  return isLeaderless(reports, observation) ? "none" : "unknown";
}

/** Returns whether it is certain that nobody leads. It is not if the host that should lead may do so out of sight. */
function isLeaderless(reports: readonly Report[], { planned, facts }: LeaderObservation): boolean {
  const isDown = (found: Facts | undefined) => found !== undefined && !hasDaemon(found);
  if (planned === null) return reports.length > 0 || facts.values().every(isDown);
  // The leader belongs to another stack, whose run judges it.
  if (!facts.has(planned))
    return reports.length > 0 && reports.every(({ follows }) => follows === null);
  return reports.length > 0 || isDown(facts.get(planned));
}

function isStarting(node: string | null, { facts, started }: LeaderObservation): boolean {
  if (node === null) return false;
  if (started?.has(node)) return true;
  const found = facts.get(node);
  const service = found?.service;
  if (!found || service?.state !== "running") return false;
  // A host whose rename is held still runs the daemon of its former name.
  if (!found.oldDaemon && (found.health?.nodeId ?? node) !== node) return false;
  // A daemon in a crash loop is always young, and gets no grace for it.
  if (service.restarts >= CRASH_LOOP && !isAlive(node, found)) return false;
  // Both times are from the host's clock.
  const sinceStart =
    service.startedAt === null ? Infinity : Date.parse(found.at) / 1000 - service.startedAt;
  return (found.health?.uptimeSeconds ?? sinceStart) < GRACE_SECONDS;
}
