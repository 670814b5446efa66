/**
 * A run or a rollback has ended without restarting a worker, usually because it has a job. This decides what that
 * worker does next: switch by itself, take no jobs until another run, or go on as it is. Pure.
 * Example: w1 has a pending switch to B. The operator deploys C, and the canary rejects it. B is still the wanted
 * release, so w1 keeps that switch.
 * Rules: components/features/busy/README.md
 */

import { type WantedRelease } from "../../host/facts/deploys";
import { awaitsRun, isStillPending, type PendingSwitch } from "../../host/facts/pending";

export interface BusyWorker {
  readonly runsWanted: boolean;
  /** True if a rollback has taken back the code that it runs. */
  readonly runsWithdrawnCode: boolean;
  /** True if only a job keeps it from the wanted release, which it has prepared. */
  readonly isReady: boolean;
  /** The switch that an earlier command has left. It is undefined if the host no longer has the code for that. */
  readonly pending: PendingSwitch | null | undefined;
}

export type Awaited =
  /** It takes jobs on what it runs. */
  | "nothing"
  /** It is drained, and switches to the wanted release after its job. */
  | "wanted release"
  /** It keeps the pending switch that an earlier command has left. */
  | "earlier switch"
  /** It is drained, because it runs withdrawn code, and has nothing to switch to. */
  | "run";

/**
 * Returns what the worker waits for.
 * @param wanted the newest release that was asked for, is proven and was not taken back; undefined if there is none
 */
export function awaitedBy(worker: BusyWorker, wanted: WantedRelease | undefined): Awaited {
  const { runsWanted, runsWithdrawnCode, isReady, pending } = worker;
  if (runsWanted) return "nothing";
  if (wanted && isReady) return "wanted release";
  if (leadsTo(pending, wanted)) return "earlier switch";
  return runsWithdrawnCode ? "run" : "nothing";
}

/**
 * Returns whether the host will switch to that release. A rollback's own switch is wanted until the host gets a release.
 * Older versions have recorded only the commit.
 */
export function leadsTo(
  pending: BusyWorker["pending"],
  wanted: WantedRelease | undefined,
): boolean {
  if (!pending || !isStillPending(pending) || awaitsRun(pending) || pending.keepsRelease)
    return false;
  const { isRollback, deploy, commit } = pending;
  return !!isRollback || (deploy === undefined ? commit === wanted?.commit : deploy === wanted?.id);
}
