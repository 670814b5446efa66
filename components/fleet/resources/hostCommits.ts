/** Finds each host's commit, and in a preview its restart, in the tasks and results of a run. Pure. */

import { describeJobs, interruptedJobs } from "../../host/facts/jobs";
import { commitOf } from "../../host/restart";
import { type HostCommit } from "../report/commits";
import { type Outcome } from "../report/outcome";
import { type RunEnd } from "./feature";
import { isActivated, restarts } from "./task";

/**
 * Returns the commit that each host runs after the run, and whether a planned change restarts its daemon.
 * @param endsTraining the value of `p2p:rollout.endJobs`
 */
export function hostCommits(
  { tasks, results }: RunEnd,
  outcomes: readonly Outcome[],
  endsTraining: boolean,
): HostCommit[] {
  return outcomes.flatMap(({ host, kind }) => {
    const task = tasks.get(host);
    if (!task || task.skipped !== undefined || task.activate.spec.state === "absent") return [];
    const { facts } = task;
    const commit = isActivated(results.get(host))
      ? commitOf(task.activate.spec.release)
      : (facts?.release.goodCommit ?? null);
    if (kind !== "planned" || !restarts(task)) return { host, commit, daemon: null, endedJobs: "" };
    const jobs = interruptedJobs(facts).filter((job) => endsTraining || job.kind !== "training");
    const daemon = facts?.service?.state === "running" ? "restart" : "start";
    return { host, commit, daemon, endedJobs: describeJobs(jobs) };
  });
}
