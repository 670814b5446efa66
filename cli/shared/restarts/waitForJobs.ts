/** Waits until the jobs of drained hosts have ended. */

import { setTimeout as sleep } from "node:timers/promises";
import { factsOf } from "../../../components/fleet/conditions/commandDecision";
import { hasGotJob } from "../../../components/fleet/work/activity";
import { type Facts } from "../../../components/host/facts";
import { describeJobs, type RunningJob } from "../../../components/host/facts/jobs";
import { type ProbeResult } from "../../../components/host/probe/types";

type Jobs = readonly RunningJob[];

export interface Waited {
  /** The last facts that the host gave. */
  readonly facts: Facts;
  /** The jobs that were still waited for then. */
  readonly jobs: Jobs;
  readonly state: "idle" | "busy" | "unreachable";
  /** Why it is unreachable. */
  readonly reason?: string;
}

export interface WaitOptions {
  readonly probe: () => Promise<ProbeResult | undefined>;
  readonly timeoutMilliseconds: number;
  readonly signal: AbortSignal;
  readonly tell: (text: string) => void;
  /** @default 3000 */
  readonly pollMilliseconds?: number;
}

/** A host is given up after this many failed probes in a row. */
const MAX_MISSES = 20;
/** A probe is a login, so a long wait polls less often: up to this multiple of the first pause. */
const MAX_SLOWDOWN = 5;
const REMINDER_MILLISECONDS = 60_000;
/** A claimed training may fetch its data for this long before its process starts. */
export const FETCH_SECONDS = 600;

export const mayBeFetching = (facts: Facts): boolean =>
  hasGotJob(facts) && (facts.paths?.activity?.claimsSent.at(-1) ?? Infinity) < FETCH_SECONDS;

/**
 * Returns the jobs to wait for. The daemon goes on starting selfplay by itself, so selfplay that began later is left
 * out.
 */
export function awaitedJobs(atStart: Jobs, now: Jobs): Jobs {
  return now.filter(
    ({ kind, pid }) => kind !== "selfplay" || atStart.some((job) => job.pid === pid),
  );
}

/**
 * Probes a host until it is idle or unreachable, or the time is up.
 * @param before the host's facts from before the drain
 */
export async function waitForJobs(before: Facts, options: WaitOptions): Promise<Waited> {
  const { signal, tell, pollMilliseconds = 3000 } = options;
  const end = performance.now() + options.timeoutMilliseconds;
  let atStart: Jobs | undefined;
  let waited: Waited = { facts: before, jobs: before.runningJobs ?? [], state: "busy" };
  let told = { pids: "", at: 0 };
  let misses = 0;
  for (let round = 0; !signal.aborted; round += 1) {
    const probe = await options.probe();
    const facts = factsOf(probe);
    const wasIdle = waited.state === "idle";
    if (facts) {
      misses = 0;
      atStart ??= facts.runningJobs ?? [];
      const jobs = awaitedJobs(atStart, facts.runningJobs ?? []);
      waited = { facts, jobs, state: jobs.length > 0 || mayBeFetching(facts) ? "busy" : "idle" };
      // Idle twice: a job that was just claimed has no process yet, and one that just ended has a result to report.
      if (wasIdle && waited.state === "idle") break;
      const pids = jobs.map(({ pid }) => pid).join();
      if (
        pids !== "" &&
        (pids !== told.pids || performance.now() - told.at > REMINDER_MILLISECONDS)
      ) {
        tell(`waiting for ${describeJobs(jobs)}`);
        told = { pids, at: performance.now() };
      }
    } else {
      const reason = probe && "reason" in probe ? probe.reason : "no answer";
      if (misses === 0) tell(`no answer, trying again: ${reason}`);
      waited = { ...waited, state: "unreachable", reason };
      if ((misses += 1) >= MAX_MISSES) break;
    }
    const left = end - performance.now();
    if (left <= 0) break;
    const slowdown = waited.state === "busy" ? Math.min(MAX_SLOWDOWN, 1 + round / 20) : 1;
    const pause = Math.min(left, pollMilliseconds * slowdown);
    // It rejects only when it is aborted.
    await sleep(pause, undefined, { signal }).catch(() => undefined);
  }
  return waited;
}
