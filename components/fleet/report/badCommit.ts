/** Recognizes a commit that another try would not help. Pure. */

import { type Facts } from "../../host/facts";
import { type Verdict } from "../../host/verdict";

export interface BadCommit {
  readonly commit: string;
  /** Where it has failed. */
  readonly hosts: readonly string[];
}

export interface Trial {
  readonly name: string;
  /** The commit of `p2p:source`; null without one. */
  readonly wanted: string | null;
  /** As the probe found it. */
  readonly release: Facts["release"] | undefined;
  /** Of `activate`, if it ran. */
  readonly verdict: Verdict | undefined;
}

/** Steps that run the new code: the daemon's health and soak, and `service NAME` of the team's. The others fail for reasons of the host. */
const RUNS_CODE = /^(soak|service (?!(stop|files|restart)$)\S+)$/;

/** A new commit that did not run where the one before does, and that has replaced no other host's. */
export function findBadCommit(trials: readonly Trial[]): BadCommit | undefined {
  const failed = trials.filter(hasFailed);
  const commit = failed[0]?.wanted;
  if (!commit || trials.some(hasSucceeded)) return undefined;
  return { commit, hosts: failed.map(({ name }) => name).sort() };
}

function hasFailed({ wanted, release, verdict }: Trial): boolean {
  if (verdict?.outcome !== "rolled-back" || wanted === release?.goodCommit) return false;
  return verdict.steps.some(({ name, status }) => status === "failed" && RUNS_CODE.test(name));
}

/** A first installation does not count, because it is not watched. */
function hasSucceeded({ wanted, release, verdict }: Trial): boolean {
  if (!release?.good) return false;
  return release.goodCommit === wanted ? Boolean(release.previous) : verdict?.outcome === "ok";
}
