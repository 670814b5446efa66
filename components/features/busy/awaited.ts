/** Says what a busy worker waits for. Runs and rollbacks both end by applying this to their hosts. Pure. */

import { type WantedRelease } from "../../host/facts/deploys";
import { isArmed, type PendingSwitch } from "../../host/facts/pending";

export interface BusyWorker {
  readonly runsWanted: boolean;
  readonly runsWithdrawn: boolean;
  /** True if only a job keeps it from the wanted release, which it has ready: prepared, or as its previous one. */
  readonly isReady: boolean;
  /** The switch that an earlier command has left. */
  readonly pending: PendingSwitch | null | undefined;
  /** True if the host no longer has the code for that switch, as after a turn as the canary. @default false */
  readonly hasLostCode?: boolean;
}

export type Awaited =
  /** It takes jobs on what it runs. */
  | "nothing"
  /** It is drained, and switches to the wanted release after its job. */
  | "wanted release"
  | "earlier switch"
  /** It is drained, because it has to leave its release, and has nothing to switch to. */
  | "run";

/** @param wanted the newest release that was asked for, is proven and was not taken back; undefined if there is none */
export function awaitedBy(worker: BusyWorker, wanted: WantedRelease | undefined): Awaited {
  const { runsWanted, runsWithdrawn, isReady, pending, hasLostCode } = worker;
  if (runsWanted) return "nothing";
  if (wanted && isReady) return "wanted release";
  if (pending && isArmed(pending) && leadsTo(pending, wanted))
    return hasLostCode ? "run" : "earlier switch";
  return runsWithdrawn ? "run" : "nothing";
}

/** A rollback's own switch is wanted until the host gets a release. Older versions have recorded only the commit. */
function leadsTo({ isRollback, deploy, commit }: PendingSwitch, wanted?: WantedRelease): boolean {
  return !!isRollback || (deploy === undefined ? commit === wanted?.commit : deploy === wanted?.id);
}
