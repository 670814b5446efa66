/** Recognizes a commit that another try would not help. Pure. */

import { type Facts } from "../../host/facts";
import { CHECK_STEPS, type Verdict } from "../../host/verdict";

export interface BadCommit {
  readonly commit: string;
  /** Where it has failed. */
  readonly hosts: readonly string[];
}

export interface Trial {
  readonly name: string;
  /** The commit of `p2p:source`; null without one. */
  readonly wanted: string | null;
  /** The host's release as the probe found it. */
  readonly release: Facts["release"] | undefined;
  /** The verdict of `activate`, if that ran. */
  readonly verdict: Verdict | undefined;
}

/**
 * Matches the steps that run the new code: the daemon's health and soak, and `service NAME` of the team's. The others
 * fail for reasons of the host.
 */
const RUNS_CODE = /^(soak|service (?!(stop|files|restart)$)\S+)$/;

/** Returns the new commit if it has failed where the one before runs, and has succeeded on no other host. */
export function findBadCommit(trials: readonly Trial[]): BadCommit | undefined {
  const failed = trials.filter(hasFailed);
  const commit = failed[0]?.wanted;
  if (!commit || trials.some(hasSucceeded)) return undefined;
  return { commit, hosts: failed.map(({ name }) => name).sort() };
}

function hasFailed({ wanted, release, verdict }: Trial): boolean {
  if (verdict?.outcome !== "rolled-back" || wanted === release?.goodCommit) return false;
  return verdict.steps.some(
    ({ name, status }) =>
      status === "failed" && (RUNS_CODE.test(name) || CHECK_STEPS.includes(name)),
  );
}

/**
 * Returns whether the commit has replaced another on this host. A first installation does not count: it is not watched.
 */
function hasSucceeded({ wanted, release, verdict }: Trial): boolean {
  if (!release?.good) return false;
  return release.goodCommit === wanted ? Boolean(release.previous) : verdict?.outcome === "ok";
}
