/** Works out for the recap which commit each host runs, and whether `up` would restart its daemon. Pure. */

import { commitOf } from "../../host/restart";
import { type HostCommit } from "../report/commits";
import { type Outcome } from "../report/outcome";
import { type RunEnd } from "./feature";
import { isActivated, restarts } from "./task";
import { type PreviousRun } from "./previousRun";

/**
 * Returns the commit that each host runs after the run, and whether a planned change restarts its daemon.
 * @param last the hosts in the last run's outputs
 */
export function hostCommits(
  { tasks, results }: RunEnd,
  outcomes: readonly Outcome[],
  last: PreviousRun["hosts"],
): HostCommit[] {
  return outcomes.flatMap(({ host, kind }): HostCommit | [] => {
    const task = tasks.get(host);
    if (!task || task.skipped !== undefined || task.activate.spec.state === "absent") return [];
    const { facts } = task;
    if (!facts)
      return { host, commit: null, daemon: null, stored: last[host]?.commit ?? undefined };
    const wanted = commitOf(task.activate.spec.release);
    const isNew = isActivated(results.get(host));
    if (isNew && wanted !== null) return { host, commit: wanted, daemon: null };
    const commit = isNew ? null : (facts.release.goodCommit ?? null);
    const start = facts.service?.state === "running" ? "restart" : "start";
    return {
      host,
      commit,
      daemon: kind === "planned" && restarts(task) ? start : null,
      ...(facts.source && facts.source.commit !== commit && { checkout: facts.source.commit }),
      ...(facts.release.unfinished && { isSwitching: true }),
    };
  });
}
