/**
 * Has the small readers that the history of deploys is built with: a host's commit, equal commits, and the next ID. Pure.
 * Example: the last ID is 12:00:00.000, and this machine's clock says 11:58. The next ID is 12:00:00.001.
 * Rules: components/fleet/deploys/README.md#the-record
 */

import { type Facts } from "../../host/facts";

export type HostRecord = Pick<Facts, "release" | "source" | "history">;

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
