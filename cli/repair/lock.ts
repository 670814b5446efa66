/**
 * A pass of `fleet repair` may start while another run has the stack's lock. This recognizes that in Pulumi's output,
 * and says who has had the lock since when. Pure.
 * Example: An operator's `up` was killed, and has left its lock. Passes report that, and after `lockMinutes` alert.
 * Rules: components/features/repair/README.md
 */

import { type LockOwner } from "../../components/shared/pulumiFiles/locks";

/** A backend of one's own, the lab's engine, and Pulumi Cloud. */
const LOCKED = /the stack .*is (currently )?locked by|Another update is currently in progress/;
const OWNER = /(?:created|taken) by (\S+)@(\S+) \(pid (\d+)\)(?: at (\S+))?/;

/** @returns undefined if the run has not met a lock; Pulumi Cloud names no owner */
export function lockIn(output: string): { readonly owner?: LockOwner } | undefined {
  if (!LOCKED.test(output)) return undefined;
  const [, username, hostname = "", pid, timestamp = ""] = OWNER.exec(output) ?? [];
  return username === undefined
    ? {}
    : { owner: { username, hostname, pid: Number(pid), timestamp } };
}

/**
 * @param firstMet when the passes began to meet a lock; null if the last one met none
 * @returns ISO 8601
 */
export function lockedSince(owner: LockOwner | undefined, firstMet: string | null, now: Date) {
  const taken = Date.parse(owner?.timestamp ?? "");
  return Number.isNaN(taken) ? (firstMet ?? now.toISOString()) : new Date(taken).toISOString();
}
