/** Counts the voters' live quorum, because the daemon's own `voter_quorum_ok` is always true. */

import { type Facts } from "../../host/facts";
import { formerId } from "../../host/oldDaemon";

/** A service with this many automatic restarts since somebody started it is in a crash loop. */
export const CRASH_LOOP = 3;

/** Returns whether a daemon runs on the host, as our service or under an old manager. */
export function hasDaemon(facts: Facts | undefined): boolean {
  return facts?.service?.state === "running" || Boolean(facts?.oldDaemon);
}

/** Returns whether a daemon answers under the node's ID. A busy one (`healthy: false`) is alive, and so is an old one. */
export function isAlive(node: string, facts: Facts | undefined): boolean {
  return hasDaemon(facts) && facts?.health?.status === 200 && facts.health.nodeId === node;
}

/**
 * Returns whether the daemon listens. The port's owners alone do not tell: a forwarder has the same port at other
 * addresses.
 */
export function listens({ health, port }: Facts): boolean {
  return port.length > 0 && !health?.error?.includes("Connection refused");
}

/** Returns whether a restart may interrupt a working daemon, also one that is silent or has another ID. */
export function mayBeWorking(node: string, facts: Facts | undefined): boolean {
  return isAlive(node, facts) || isSilent(facts) || Boolean(facts?.oldDaemon);
}

/** Returns whether the other daemon counts the node as alive. */
export function counts(other: Facts | undefined, node: string): boolean {
  return other?.status?.alive.includes(node) ?? false;
}

/**
 * Returns whether the node has exchanged a heartbeat with the other since its daemon started. The other daemons' lists
 * are not enough: for minutes they contain nodes that have left.
 */
export function hasMet(facts: Facts | undefined, other: string): boolean {
  const uptime = facts?.health?.uptimeSeconds;
  const heard = facts?.status?.heard[other];
  if (typeof uptime !== "number" || heard === undefined) return counts(facts, other);
  return heard <= uptime;
}

/**
 * Returns whether the daemon runs and has its port, but did not answer in time: it hangs, or the host is very busy. It
 * does not count as a vote, but restarting it may take one away.
 */
export function isSilent(facts: Facts | undefined): boolean {
  return (
    facts !== undefined &&
    hasDaemon(facts) &&
    facts.port.some(({ ours }) => ours || facts.oldDaemon) &&
    (facts.health === null || facts.health.status === 0)
  );
}

export interface Votes {
  /** Voters whose daemon is alive. */
  readonly alive: ReadonlySet<string>;
  /** Voters whose host was reached but whose daemon does not answer. */
  readonly silent: ReadonlySet<string>;
  /** Voters that could not be checked, but had recent contact with a live voter. */
  readonly unknown: ReadonlySet<string>;
}

/** A heartbeat counts as recent for this many seconds, which are four intervals. */
const LATELY = 60;

/**
 * Returns whether a host knows that another node's daemon is up, or undefined if its own daemon is down. The
 * forwarder's word comes first, because it notices a change within seconds.
 */
export function seesAlive(
  observer: string,
  facts: Facts | undefined,
  node: string,
): boolean | undefined {
  if (!facts || !isAlive(formerId(observer, facts) ?? observer, facts)) return undefined;
  const peer = facts.paths?.watched[node];
  if (peer?.up.length === 0) return false;
  if (peer && peer.daemon !== null && peer.daemon !== "unknown") return peer.daemon === "up";
  // Only the heartbeats of voters and of the leader have an age.
  return counts(facts, node) && (facts.status?.heard[node] ?? 0) <= LATELY;
}

/** Returns whether some host knows that the node's daemon is up. */
export function isSeenAlive(node: string, facts: ReadonlyMap<string, Facts | undefined>): boolean {
  return [...facts].some(([observer, found]) => seesAlive(observer, found, node) === true);
}

/**
 * Sorts the voters into alive, silent and unknown ones.
 * @param facts of the voters that could be probed
 * @param selfManaged those of the voters that are never probed: they are alive if another one says so
 */
export function votesOf(
  voters: readonly string[],
  facts: ReadonlyMap<string, Facts>,
  selfManaged: readonly string[] = [],
): Votes {
  const probed = voters.filter((name) => !selfManaged.includes(name));
  // Workers vouch for a vote only where no voter can be probed.
  const witnesses =
    probed.length > 0 ? new Map(probed.map((name) => [name, facts.get(name)])) : facts;
  const alive = voters.filter((name) =>
    selfManaged.includes(name) ? isSeenAlive(name, witnesses) : isAlive(name, facts.get(name)),
  );
  const isHeardOf = (name: string) =>
    alive.some((other) => (facts.get(other)?.status?.heard[name] ?? Infinity) <= LATELY);
  return {
    alive: new Set(alive),
    silent: new Set(voters.filter((name) => !alive.includes(name) && isSilent(facts.get(name)))),
    unknown: new Set(
      voters.filter((name) => !facts.has(name) && !selfManaged.includes(name) && isHeardOf(name)),
    ),
  };
}

/** Returns the voters whose old daemon answers under another ID. It works, but is no vote. */
export function misnamedAmong(
  voters: readonly string[],
  facts: ReadonlyMap<string, Facts>,
): string[] {
  return voters.filter((name) => formerId(name, facts.get(name)) !== undefined);
}

export interface QuorumState {
  /** Voters that answer under another ID. A majority has to go on answering, with or without them. @default none */
  readonly misnamed?: readonly string[];
  /** Voters whose daemon is alive. */
  readonly alive: ReadonlySet<string>;
  /** Voters whose state is unknown: they may have a vote, but are not counted. @default none */
  readonly doubtful?: ReadonlySet<string>;
  /** The number of votes that make a majority: floor(declared / 2) + 1. */
  readonly quorum: number;
}

/**
 * Returns why a voter may not be stopped now, with the votes, or undefined if it may. Starting a voter that is down is
 * always allowed, and so is every restart while there is no quorum.
 */
export function whyNotDown(voter: string, state: QuorumState): string | undefined {
  const answering = new Set([...state.alive, ...(state.misnamed ?? [])]);
  return whyNoMajority(voter, state) ?? whyNoMajority(voter, { ...state, alive: answering });
}

function whyNoMajority(voter: string, state: QuorumState): string | undefined {
  const { alive, doubtful = new Set<string>(), quorum } = state;
  const isDown = !alive.has(voter) && !doubtful.has(voter);
  if (isDown || alive.size + doubtful.size < quorum) return undefined;
  const staying = [...alive].filter((name) => name !== voter).length;
  if (staying >= quorum) return undefined;
  const names = (some: ReadonlySet<string>) => [...some].sort().join(", ") || "nobody";
  const unsure = doubtful.size === 0 ? "" : `; not known: ${names(doubtful)}`;
  return (
    `restarting voter ${voter} would leave ${staying} of ${quorum} votes that the quorum needs ` +
    `(alive: ${names(alive)}${unsure}); P2P_ALLOW_QUORUM_LOSS=true overrides this for one run`
  );
}
