/** Decides whether one run can change the voters while the leader keeps its majority, and in which order. Pure. */

import { type VoterStep } from "../voters/voterStep";
import {
  type Daemons,
  granting,
  hasMajority,
  isSameList,
  leaderList,
  neededFor,
  restarted,
} from "./lease";

/** Describes the fleet before the run. */
export interface Running extends Daemons {
  /** Hosts that the leader reaches now. */
  readonly reached: ReadonlySet<string>;
}

/** What the inventory asks for, and what this run can do about it. */
export interface WantedVoters {
  readonly voters: readonly string[];
  /** This is null if no deployed host may lead. */
  readonly leader: string | null;
  /** Voters that stay in config/cluster.yaml. */
  readonly effective: ReadonlySet<string>;
  /** Hosts that stay in the firewall rules and in the forwarders' lists. */
  readonly deployed: ReadonlySet<string>;
  /** Hosts whose daemon this run can start or restart. */
  readonly changeable: ReadonlySet<string>;
}

export interface SafeChange {
  readonly kind: "safe";
  /** Restarts by host, in order. */
  readonly steps: ReadonlyMap<string, VoterStep>;
  /** Hosts that must keep their old list in this run. */
  readonly waiting: readonly string[];
  /** A former voter whose address the leader has to keep during the run. */
  readonly stillAsked?: string;
  readonly after: Daemons;
}

export interface UnsafeChange {
  readonly kind: "unsafe";
  /** The leader's list at the moment when the majority would be lost, and who would still grant the lease. */
  readonly voters: readonly string[];
  readonly granting: readonly string[];
}

export type VoterChange = SafeChange | UnsafeChange;

export function planVoterChange(running: Running, wanted: WantedVoters): VoterChange {
  const plain = simulate(running, wanted);
  if (plain.kind === "safe" && plain.waiting.length === 0) return plain;
  // From three voters to two, or from two to one, no restart is safe without the vote of the one that leaves.
  const old = leaderList(running);
  const leaving = old.find((name) => !wanted.voters.includes(name));
  if (leaving === undefined || !wanted.deployed.has(leaving)) return plain;
  if (!running.reached.has(leaving)) return plain;
  if (!isSameList(old, [...wanted.voters, leaving])) return plain;
  if (wanted.leader !== running.leader || !wanted.changeable.has(running.leader)) return plain;
  const effective = new Set([...wanted.effective, leaving]);
  const helped = simulate(running, { ...wanted, effective });
  const isComplete = helped.kind === "safe" && helped.waiting.length === 0;
  return isComplete ? { ...helped, stillAsked: leaving } : plain;
}

/** Follows the run: `prepare` on all hosts, daemons that are down, a move of the leader, then the restarts. */
function simulate(running: Running, wanted: WantedVoters): VoterChange {
  const { voters, changeable } = wanted;
  const hadMajority = hasMajority(running, running.reached);
  const reached = reachedAfterPrepare(running, wanted);
  const next = wanted.leader ?? running.leader;
  const isMove = next !== running.leader && changeable.has(next);
  // A leader that leaves the fleet is cut off just before its successor starts.
  const isReplaced = isMove && !wanted.deployed.has(running.leader);
  if (hadMajority && !isReplaced && !hasMajority(running, reached)) return unsafe(running, reached);

  const down = voters.filter((name) => changeable.has(name) && !running.lists.has(name));
  const started = restarted(running, down, voters);
  const involved = [...new Set([...voters, ...leaderList(running), running.leader])].sort();
  if (!isMove) return orderRestarts(started, wanted, reached, involved, hadMajority);

  const pair = [running.leader, next].filter((name) => changeable.has(name));
  const moved = { ...restarted(started, pair, voters), leader: next };
  const isChange = !isSameList(leaderList(running), voters);
  if (hadMajority && isChange && !hasMajority(moved, wanted.effective))
    return unsafe(moved, wanted.effective);
  return orderRestarts(moved, wanted, wanted.effective, involved, hadMajority);
}

function reachedAfterPrepare(running: Running, wanted: WantedVoters): ReadonlySet<string> {
  if (!wanted.deployed.has(running.leader)) return new Set();
  if (wanted.changeable.has(running.leader)) return wanted.effective;
  return new Set([...running.reached].filter((name) => wanted.deployed.has(name)));
}

/**
 * Orders the restarts: new voters first, since they have no vote to lose, the leader as late as possible, former voters
 * last.
 */
function orderRestarts(
  start: Daemons,
  { voters, changeable }: WantedVoters,
  reached: ReadonlySet<string>,
  involved: readonly string[],
  hadMajority: boolean,
): VoterChange {
  const { leader, lists } = start;
  const rank = (name: string): number => {
    if (name === leader) return 2;
    if (!voters.includes(name)) return 3;
    return granting(start, reached).includes(name) ? 1 : 0;
  };
  let pending = involved
    .filter((name) => changeable.has(name) && !isSameList(lists.get(name) ?? voters, voters))
    .sort((a, b) => rank(a) - rank(b));
  let daemons = start;
  const steps = new Map<string, VoterStep>();
  for (;;) {
    const now = daemons;
    const [next] = pending.flatMap((name) => {
      const check = checkFor(name, now, voters, reached);
      return check ? [{ name, check }] : [];
    });
    if (!next) break;
    steps.set(next.name, { position: steps.size, ...next.check });
    daemons = restarted(daemons, [next.name], voters);
    pending = pending.filter((name) => name !== next.name);
  }
  if (hadMajority && pending.includes(leader))
    return unsafe(restarted(daemons, [leader], voters), reached);
  return { kind: "safe", steps, waiting: pending, after: daemons };
}

/** Returns the votes on which a restart relies, or undefined if it would cost the majority. */
function checkFor(
  name: string,
  daemons: Daemons,
  voters: readonly string[],
  reached: ReadonlySet<string>,
): Omit<VoterStep, "position"> | undefined {
  const nothing = { granting: [], needed: 0 };
  if (!hasMajority(daemons, reached)) return nothing;
  const after = restarted(daemons, [name], voters);
  if (!hasMajority(after, reached)) return undefined;
  if (name === daemons.leader)
    return { granting: granting(after, reached), needed: neededFor(voters) };
  const now = granting(daemons, reached);
  if (!now.includes(name)) return nothing;
  const others = now.filter((voter) => voter !== name);
  const needed = neededFor(leaderList(daemons));
  return others.length >= needed ? { granting: others, needed } : undefined;
}

function unsafe(daemons: Daemons, reached: ReadonlySet<string>): UnsafeChange {
  return { kind: "unsafe", voters: leaderList(daemons), granting: granting(daemons, reached) };
}
