/** Judges the last pass of `fleet repair` by the notes that the hosts keep. Pure. */

import { minute } from "../../components/fleet/report/text";
import { type RepairSettings } from "../../components/fleet/settings/features/repair";
import { describeAge } from "../../components/fleet/work/text";
import { lastSignOfLife, type Notes } from "../../components/repair/notes";

export interface RepairStatus {
  /** This is null if no pass has run yet. */
  readonly lastPass: {
    /** ISO 8601. */
    readonly at: string;
    readonly ageSeconds: number;
    /** It was refused or paused, or has reported something that it could not repair. */
    readonly hasProblems: boolean;
    /** Since when the passes have met a lock of the stack; null if this one met none. */
    readonly lockedSince: string | null;
  } | null;
  /** No pass that could have acted has run within `p2p:repair.silentMinutes`. */
  readonly isOverdue: boolean;
  /** This is null unless `fleet repair --pause` is in force. */
  readonly pause: { readonly at: string; readonly operator: string } | null;
}

export function repairStatus(
  { pass, pause }: Notes,
  { silentMinutes }: Pick<RepairSettings, "silentMinutes">,
  now: Date,
): RepairStatus {
  const lastPass = pass && {
    at: pass.at,
    ageSeconds: Math.max(0, Math.floor((now.getTime() - Date.parse(pass.at)) / 1000)),
    hasProblems: pass.told.length > 0,
    lockedSince: pass.lockedSince,
  };
  const acted = lastSignOfLife({ pass });
  return {
    lastPass: lastPass ?? null,
    isOverdue: acted === null || now.getTime() - Date.parse(acted) > silentMinutes * 60_000,
    pause: pause?.isPaused ? { at: pause.at, operator: pause.operator } : null,
  };
}

export function isRepairing({ lastPass, isOverdue, pause }: RepairStatus): boolean {
  return !isOverdue && pause === null && !lastPass?.hasProblems;
}

export function describeRepair({ lastPass, pause }: RepairStatus): string {
  if (pause) return `${pause.operator} paused it at ${minute(pause.at)}`;
  if (!lastPass) return "no pass has run yet";
  const { ageSeconds, hasProblems, lockedSince } = lastPass;
  const ran = `the last pass ran ${describeAge(ageSeconds)} ago`;
  if (lockedSince !== null) return `${ran}, and has met a lock since ${minute(lockedSince)}`;
  return hasProblems ? `${ran}, and reported problems` : ran;
}
