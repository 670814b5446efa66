/** Judges the last pass of `fleet repair` by the records that the hosts keep. Pure. */

import {
  type Hindrance,
  lastSignOfLife,
  type RepairRecords,
} from "../../../components/features/repair/records";
import { minute } from "../../../components/fleet/report/text";
import { type RepairSettings } from "../../../components/fleet/settings/features/repair";
import { describeAge } from "../../../components/shared/age";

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
  /** Why no pass can repair a host or replace the leader. It is left out while they can. */
  readonly suspension?: Suspension;
}

export interface Suspension extends Hindrance {
  /** The machine of the last pass; null if that is unknown. */
  readonly machine: string | null;
}

/** Returns what keeps the passes from acting. A pause counts at once, before a pass has met it. */
export function suspensionOf({ pass, pause, rollback }: RepairRecords): Suspension | undefined {
  const machine = pass?.machine ?? null;
  const paused = (why: string): Suspension => ({ outcome: "paused", why, machine });
  if (pause?.isPaused) return paused(`${pause.operator} paused it at ${minute(pause.at)}`);
  if (!pass) return undefined;
  const isAfter = (record: { readonly at: string } | undefined, time: string | null): boolean =>
    record !== undefined && (time === null || Date.parse(record.at) > Date.parse(time));
  const isResumed = pass.hindrance?.outcome === "paused" && isAfter(pause, pass.at);
  if (pass.hindrance && !isResumed) return { ...pass.hindrance, machine };
  if (rollback && isAfter(rollback, lastSignOfLife({ pass })))
    return paused(`${rollback.operator} ran fleet rollback at ${minute(rollback.at)}`);
  // A version before 0.6 records that a pass could not act, but not why.
  const isUnexplained = machine === null && pass.actedAt !== undefined && !pass.lockedSince;
  return isUnexplained && !isAfter(pause, pass.at)
    ? { outcome: "refused", why: "an older p2p-fleet runs them, and its log says why", machine }
    : undefined;
}

const STATES = {
  refused: "are refused",
  paused: "are paused",
  locked: "meet a lock",
  failed: "fail",
};

/** Returns a clause such as `passes on ops-1 are refused`. */
export function describePasses({ outcome, machine }: Suspension): string {
  return `passes${machine === null ? "" : ` on ${machine}`} ${STATES[outcome]}`;
}

/** Returns how to end a suspension: advice, and the arguments of a `fleet` command. */
export function remedyFor(
  { outcome, machine }: Suspension,
  isPausedByHand: boolean,
): readonly [advice: string, command: "repair" | "preview", ...options: string[]] {
  if (isPausedByHand) return ["end the pause of the automatic repair", "repair", "--resume"];
  // After a rollback, `up` would ship the bad commit again.
  if (outcome === "paused")
    return ["the next up ends the pause; see what it would change", "preview"];
  const place = `in the timer's checkout${machine === null ? "" : ` on ${machine}`}`;
  return [`${place}, take the confirmed files and see what is left to do`, "repair", "--fetch"];
}

export function repairStatus(
  records: RepairRecords,
  { silentMinutes }: Pick<RepairSettings, "silentMinutes">,
  now: Date,
): RepairStatus {
  const { pass, pause } = records;
  const suspension = suspensionOf(records);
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
    ...(suspension && { suspension }),
  };
}

export function isRepairing({ lastPass, isOverdue, suspension }: RepairStatus): boolean {
  return !isOverdue && !suspension && !lastPass?.hasProblems;
}

export function describeRepair({ lastPass, suspension }: RepairStatus): string {
  if (suspension)
    return `failover is off, because ${describePasses(suspension)}: ${suspension.why}`;
  if (!lastPass) return "no pass has run yet";
  const { ageSeconds, hasProblems, lockedSince } = lastPass;
  const ran = `the last pass ran ${describeAge(ageSeconds)} ago`;
  if (lockedSince !== null) return `${ran}, and has met a lock since ${minute(lockedSince)}`;
  return hasProblems ? `${ran}, and reported problems` : ran;
}
