/** Works out who grants the leader its lease, by the daemon's own rules. Pure. */

import { quorumOf } from "../../../hosts/plan/voters";

/** The daemons that are up. Each keeps the list of voters with which it was started. */
export interface Daemons {
  readonly leader: string;
  /** The list of voters of each live daemon, the leader among them. */
  readonly lists: ReadonlyMap<string, readonly string[]>;
}

/** Returns the voters that the leader asks, and counts its majority among. */
export function leaderList({ leader, lists }: Daemons): readonly string[] {
  return lists.get(leader) ?? [];
}

/**
 * Returns the voters that grant the lease. A daemon does so only if its own list has both itself and the leader.
 * @param reached hosts for which the leader has an address and a path
 */
export function granting(daemons: Daemons, reached: ReadonlySet<string>): string[] {
  const { leader, lists } = daemons;
  return leaderList(daemons).filter((voter) => {
    const own = lists.get(voter) ?? [];
    return voter === leader || (reached.has(voter) && own.includes(voter) && own.includes(leader));
  });
}

/** Returns how many grants a leader with this list needs. Without voters it needs none. */
export function neededFor(voters: readonly string[]): number {
  return voters.length === 0 ? 0 : quorumOf(voters.length);
}

export function hasMajority(daemons: Daemons, reached: ReadonlySet<string>): boolean {
  return granting(daemons, reached).length >= neededFor(leaderList(daemons));
}

/** Returns the daemons as they are after these hosts have started with this list. */
export function restarted(
  daemons: Daemons,
  hosts: readonly string[],
  voters: readonly string[],
): Daemons {
  const started = hosts.map((host) => [host, voters] as const);
  return { ...daemons, lists: new Map([...daemons.lists, ...started]) };
}

export function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((name) => b.includes(name));
}
