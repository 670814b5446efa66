/** Describes the job processes that a probe finds on a host (payload/agent/jobs/running_jobs.py). */

import * as z from "zod";
import { describeAge } from "../../shared/age";
import { count, list, text } from "../../shared/untrusted";

const job = z.object({
  pid: count,
  kind: z.enum(["training", "evaluation", "selfplay", "other"]),
  /** Its script or module, without arguments. An evaluation runs in the daemon, and has its job's ID here. */
  program: text(80),
  /** When the process started, in ISO 8601. */
  startedAt: text(32),
  ageSeconds: count,
  /** A running daemon has started it. */
  accounted: z.boolean(),
  /** A restart of the daemon ends it. */
  endsWithDaemon: z.boolean(),
  /** The IDs of all processes below a training. */
  workers: list(count.min(2), 512).optional(),
});

export const jobsFact = list(job, 64).optional();

/** Lists the claims that the leader still holds for this host, although no daemon will report their jobs. */
export const leftClaimsFact = list(z.object({ workId: text(200), kind: text(16) }), 32).optional();

export type RunningJob = z.infer<typeof job>;

interface JobFacts {
  readonly runningJobs?: readonly RunningJob[];
  readonly tracksJobs?: boolean;
  readonly leftClaims?: z.infer<typeof leftClaimsFact>;
}

const SHOWN_JOBS = 4;

/** Returns the jobs that a restart of the daemon would end. */
export function interruptedJobs(facts: JobFacts | undefined): RunningJob[] {
  return (facts?.runningJobs ?? []).filter(({ endsWithDaemon }) => endsWithDaemon);
}

/** Returns the training jobs that a restart of the daemon would end. */
export function trainingOf(facts: JobFacts | undefined): RunningJob[] {
  return interruptedJobs(facts).filter(({ kind }) => kind === "training");
}

/** Returns the evaluations that a restart may wait for. With `p2p:busyWorkers: defer` it ends them, like selfplay. */
export function evaluationsOf(facts: JobFacts | undefined): RunningJob[] {
  if (facts?.tracksJobs === false) return [];
  return interruptedJobs(facts).filter(({ kind }) => kind === "evaluation");
}

/** Lists jobs for a message, such as `training app.training.train (pid 812, 3 h 5 min), selfplay …`. */
export function describeJobs(jobs: readonly RunningJob[]): string {
  const shown = jobs.slice(0, SHOWN_JOBS).map(({ kind, program, pid, ageSeconds }) => {
    const age = describeAge(ageSeconds, { isDetailed: true });
    return `${kind === "other" ? "" : `${kind} `}${program} (pid ${pid}, ${age})`;
  });
  const more = jobs.length - shown.length;
  return shown.join(", ") + (more > 0 ? ` and ${more} more` : "");
}

/** Names the evaluations, and the jobs and claims that nobody will report. */
export function jobRemarks(facts: JobFacts): string[] {
  const strays = (facts.runningJobs ?? []).filter(({ accounted }) => !accounted);
  const claims = (facts.leftClaims ?? []).map(({ kind, workId }) => `${kind} ${workId}`);
  return Object.entries({
    running: describeJobs(evaluationsOf(facts)),
    "jobs that no daemon accounts for": describeJobs(strays),
    "claims that nobody will report, and that the leader keeps until their limit":
      claims.join(", "),
  }).flatMap(([label, jobs]) => (jobs ? `${label}: ${jobs}` : []));
}
