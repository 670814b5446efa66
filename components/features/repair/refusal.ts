/** Whether a pass may run at all. Pure. */

import { type Facts } from "../../host/facts";
import { type RepairRecords } from "./records";
import { type Confirmation, type Inputs, type PassRefusal } from "./state";

export const refused = (why: string): PassRefusal => ({ outcome: "refused", why });

export const NOT_CONFIRMED = refused(
  "no complete up has been confirmed since p2p:repair was turned on, or since an up changed only some hosts: run npx fleet up",
);

export function changedInputs(confirmed: Inputs, now: Inputs): string[] {
  const names = new Set([...Object.keys(confirmed), ...Object.keys(now)]);
  return [...names].filter((name) => confirmed[name] !== now[name]);
}

export function unconfirmed(changed: readonly string[]): PassRefusal {
  return refused(
    `changed since the last confirmed up: ${changed.join(", ")}; if that up came from another checkout, update this one, because an up from here would undo it; otherwise confirm the change with npx fleet up, or revert it`,
  );
}

/**
 * Returns whether a rollback has happened since the last confirmed `up`.
 * @param at the time of the rollback
 */
export function isSinceLastUp(at: string, confirmed: Confirmation): boolean {
  return Date.parse(at) > Date.parse(confirmed.at) && !confirmed.rollbacks.includes(at);
}

/** Returns whether `fleet rollback` has changed the host since the last confirmed `up`. */
export function wasRolledBack(facts: Facts | undefined, confirmed: Confirmation): boolean {
  const at = facts?.release.rolledBackFrom?.at;
  return at !== undefined && isSinceLastUp(at, confirmed);
}

/** @param detail such as `on h1` */
export function rolledBack(detail: string): PassRefusal {
  return {
    outcome: "paused",
    why: `fleet rollback ran ${detail}; the next confirmed up resumes it`,
  };
}

/** @param records undefined if no host has answered */
export function whyPaused(
  records: RepairRecords | undefined,
  confirmed: Confirmation,
): PassRefusal | undefined {
  if (!records)
    return refused("none of the hosts that record a pause answers, or only a few workers");
  const { pause, rollback } = records;
  if (pause?.isPaused)
    return {
      outcome: "paused",
      why: `${pause.operator} paused it at ${pause.at}; to go on: npx fleet repair --resume`,
    };
  return rollback && isSinceLastUp(rollback.at, confirmed)
    ? rolledBack(`at ${rollback.at} (${rollback.operator})`)
    : undefined;
}
