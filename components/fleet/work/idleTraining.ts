/** Finds the trainings that may hang, because their host's GPU is idle. Pure. */

import { type RunningJob } from "../../host/facts/jobs";
import { GPU_STALLED_PERCENT } from "./judge";

/** A training may load its data for this long before it uses the GPU. */
const LOADING_SECONDS = 300;

export function idleTraining(
  jobs: readonly RunningJob[],
  gpuPercent: number | null | undefined,
): RunningJob[] {
  if ((gpuPercent ?? Infinity) >= GPU_STALLED_PERCENT) return [];
  return jobs.filter(({ kind, ageSeconds }) => kind === "training" && ageSeconds > LOADING_SECONDS);
}

/** A process that hangs may never run its handler for SIGTERM. */
export const killCommand = (jobs: readonly RunningJob[]): string =>
  `kill -9 ${jobs.map(({ pid }) => pid).join(" ")}`;
