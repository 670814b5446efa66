/** Works out for the recap which commit each host runs, and whether `up` would restart its daemon. Pure. */

import { commitOf } from "../../host/restart";
import { type HostCommit } from "../report/commits";
import { type Outcome } from "../report/outcome";
import { type RunEnd } from "./feature";
import { isActivated, restarts } from "./task";
import { type PreviousRun } from "./previousRun";

/**
 * Returns the commit that each host runs after the run, and whether a planned change restarts its daemon.
 * @param previousHosts the hosts in the last run's outputs
 */
export function hostCommits(
  { tasks, results }: RunEnd,
  outcomes: readonly Outcome[],
  previousHosts: PreviousRun["hosts"],
): HostCommit[] {
  return outcomes.flatMap(({ host, kind }): HostCommit | [] => {
    const task = tasks.get(host);
    if (!task || task.skipped !== undefined || task.activate.spec.state === "absent") return [];
    const { facts } = task;
    if (!facts)
      return { host, commit: null, daemon: null, stored: previousHosts[host]?.commit ?? undefined };
    const wantedCommit = commitOf(task.activate.spec.release);
    const wasActivated = isActivated(results.get(host));
    if (wasActivated && wantedCommit !== null) return { host, commit: wantedCommit, daemon: null };
    const commit = wasActivated ? null : (facts.release.goodCommit ?? null);
    const daemonAction = facts.service?.state === "running" ? "restart" : "start";
    return {
      host,
      commit,
      daemon: kind === "planned" && restarts(task) ? daemonAction : null,
      ...(facts.source && facts.source.commit !== commit && { checkout: facts.source.commit }),
      ...(facts.release.unfinished && { isSwitching: true }),
    };
  });
}
