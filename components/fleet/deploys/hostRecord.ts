/** Reads from a host's facts which release of the fleet it runs. Pure. */

import { type Facts } from "../../host/facts";
import { releasesIn } from "../../host/facts/history";

export type HostRecord = Pick<Facts, "release" | "source" | "history">;
export type HostRecords = ReadonlyMap<string, HostRecord>;

/** Returns the commit on which the host was last healthy. Without `p2p:source`, that is its checkout's. */
export const runningCommit = ({ release, source }: HostRecord): string | null =>
  release.goodCommit ?? source?.commit ?? null;

/** Returns an ID for the time that is later than the last one, so that no wrong clock reorders deploys. */
export function idAfter(last: string | undefined, time: string): string {
  return new Date(Math.max(Date.parse(time) || 0, (Date.parse(last ?? "") || 0) + 1)).toISOString();
}

/** Returns the commits that are the same code for the daemon as this one, which comes first. */
export function equalCommits(commit: string, groups: readonly (readonly string[])[]): string[] {
  const found = new Set([commit]);
  for (const one of found)
    for (const group of groups) if (group.includes(one)) group.forEach((other) => found.add(other));
  return [...found];
}

/** Returns the pairs of commits between which the host has moved without a restart. */
export const movesWithoutRestart = ({ history = [] }: HostRecord): string[][] =>
  history.flatMap(({ commit, sameAs }) => (commit && sameAs ? [[commit, sameAs]] : []));

/** Returns the value that most voters have, or most hosts if no voter has one. Voters skip the fewest deploys. */
export function usualValue<T>(
  values: readonly (readonly [host: string, value: T])[],
  voters: readonly string[],
): T | undefined {
  const ofVoters = values.filter(([host]) => voters.includes(host));
  const counts = new Map<T, number>();
  for (const [, value] of ofVoters.length > 0 ? ofVoters : values)
    counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0];
}

/** Describes the last change of a host's release by a run that has recorded no deploy. */
export interface UnrecordedChange {
  readonly host: string;
  /** The start of that run, which is the same on all of its hosts. */
  readonly id: string;
  readonly operator: string | null;
  readonly from: string | null;
  readonly to: string | null;
  /** True if the host has been rolled back from it since. */
  readonly isUndone: boolean;
}

/** Older versions record no deploys. Neither does the plugin with a saved plan, whose runs have a nonce for a name. */
export function unrecordedChanges(hosts: HostRecords): UnrecordedChange[] {
  const starts = new Map<string, string>();
  return [...hosts].flatMap(([host, facts]): UnrecordedChange | [] => {
    const { previous, rolledBackFrom: left, deploy } = facts.release;
    const [last, before] = releasesIn(facts.history);
    const isUndone = last?.action === "rollback";
    const entry = isUndone ? left && !left.deploy && before : previous && !deploy && last;
    if (!entry) return [];
    const run = entry.run ?? entry.at;
    if (!starts.has(run)) starts.set(run, idAfter(undefined, run.includes("T") ? run : entry.at));
    const now = runningCommit(facts);
    const [from, to] = isUndone ? [now, left?.commit ?? now] : [previous?.commit ?? now, now];
    return { host, id: starts.get(run) ?? "", operator: entry.operator, from, to, isUndone };
  });
}
