/** Finds the trainings that may hang, because their host's GPU is idle. Pure. */

import { type RunningJob } from "../../host/facts/jobs";
import { GPU_STALLED_PERCENT } from "./judge";
import { type WorkStatus } from "./types";

/** A training may load its data for this long before it uses the GPU. */
const LOADING_SECONDS = 300;

export function idleTraining(
  jobs: readonly RunningJob[],
  gpuPercent: number | null | undefined,
): RunningJob[] {
  if ((gpuPercent ?? Infinity) >= GPU_STALLED_PERCENT) return [];
  const old = jobs.filter((job) => job.kind === "training" && job.ageSeconds > LOADING_SECONDS);
  // A training that a person has started is not ended along with the daemon's.
  const daemons = old.filter(({ endsWithDaemon }) => endsWithDaemon);
  return daemons.length > 0 ? daemons : old;
}

/** A training that makes progress saves a candidate within this time. */
const SAVING_SECONDS = 1800;

/** Returns the idle trainings if the host has also saved no candidate for long, which one reading of the GPU cannot show. */
export function hungTraining(
  jobs: readonly RunningJob[],
  work: Pick<WorkStatus, "gpuPercent" | "candidateAgeSeconds"> | undefined,
): RunningJob[] {
  if ((work?.candidateAgeSeconds ?? Infinity) <= SAVING_SECONDS) return [];
  return idleTraining(jobs, work?.gpuPercent).filter(
    ({ ageSeconds }) => ageSeconds > SAVING_SECONDS,
  );
}

/**
 * Returns the command that ends these jobs with their workers, which would outlive them. It names each process, because
 * a job shares its process group with the daemon. A process that hangs may never run its handler for SIGTERM.
 */
export function killCommand(jobs: readonly RunningJob[]): string {
  const pids = new Set(jobs.flatMap(({ pid, workers = [] }) => [pid, ...workers]));
  return `kill -9 ${[...pids].join(" ")}`;
}
