/** Recognizes a commit that another try would not help. Pure. */

import { type Facts } from "../../host/facts";
import { type Verdict } from "../../host/verdict";

export interface BadCommit {
  readonly commit: string;
  /** Where it has failed. */
  readonly hosts: readonly string[];
}

export interface CommitAttempt {
  readonly name: string;
  /** The commit of `p2p:source`; null without one. */
  readonly wanted: string | null;
  /** The host's release as the probe found it. */
  readonly release: Facts["release"] | undefined;
  /** The verdict of `activate`, if that ran. */
  readonly verdict: Verdict | undefined;
}

/** Returns the new commit if a canary has rejected it in this run, and is healthy on the one before. */
export function findBadCommit(trials: readonly CommitAttempt[]): BadCommit | undefined {
  const failed = trials.filter(
    ({ wanted, release, verdict }) =>
      verdict?.failedChecks && verdict.outcome === "rolled-back" && wanted !== release?.goodCommit,
  );
  const commit = failed[0]?.wanted;
  return commit ? { commit, hosts: failed.map(({ name }) => name).sort() } : undefined;
}
