/**
 * Each host keeps one previous release. This says what a return to that would change. Pure.
 * Example: w1's previous release has the same commit and other packages, so it goes "to its previous packages and
 * settings".
 * Rules: components/fleet/deploys/README.md#what-a-rollback-takes-back
 */

import { type HostRecord } from "../../../components/fleet/deploys/hostRecord";
import { shortCommit } from "../../../components/fleet/run/versions";
import { isCommitId } from "../../../components/host/facts/deploys";

export interface ReleaseName {
  readonly release: string;
  readonly commit: string | null;
}

export interface ReleaseMove {
  readonly from: ReleaseName;
  readonly to: ReleaseName;
  /** The previous release has other packages, or another interpreter. */
  readonly otherPackages: boolean;
}

/** Returns what a rollback of this host would do, or undefined if it has no previous release. */
export function moveOf({ release, source }: HostRecord): ReleaseMove | undefined {
  const { current, previous } = release;
  if (current === null || !previous) return undefined;
  const commit = source?.commit ?? null;
  return {
    from: { release: current, commit },
    // A release without a commit leaves the checkout as it is.
    to: { release: previous.digest, commit: previous.commit ?? commit },
    otherPackages: previous.otherPackages,
  };
}

/** Describes a rollback by its commits where they differ, because every host has its own ID for a release. */
export function describeMove({ from, to, otherPackages }: ReleaseMove): string {
  if (from.commit !== null && to.commit !== null && from.commit !== to.commit)
    return `from commit ${shortCommit(from.commit)} to ${shortCommit(to.commit)}`;
  const what = otherPackages ? "packages and settings" : "settings";
  return `to its previous ${what}`;
}

export const changesCommit = ({ from, to }: ReleaseMove): boolean =>
  to.commit !== from.commit && isCommitId(to.commit);

/** Returns the commit that the hosts went back to; undefined if there is none, or more than one. */
export function commitAfter(moves: readonly ReleaseMove[]): string | undefined {
  const [commit, ...others] = new Set(moves.filter(changesCommit).map(({ to }) => to.commit));
  return others.length === 0 ? (commit ?? undefined) : undefined;
}
