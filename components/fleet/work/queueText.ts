/** Puts the leader's queue into words. Pure. */

import { type Queue, type QueueNodeRow } from "../../host/facts/queue";
import { describeAge } from "../../shared/age";

/** Returns a text such as `873 pending, 2 running`. */
export function describeOpenJobs({ pending, running }: Queue): string {
  return `${pending} pending, ${running} running`;
}

/** Returns a text such as `14 completed and 3 failed in the last 2 h`. */
export function describeEndedJobs({ completed, failed, windowSeconds }: Queue): string {
  return `${completed} completed and ${failed} failed in the last ${describeAge(windowSeconds)}`;
}

export function describeQueue(queue: Queue): string {
  return `${describeOpenJobs(queue)}; ${describeEndedJobs(queue)}`;
}

/** Names the jobs in the queue's file that the daemon has not read, or returns an empty text. */
export function describeUnread({ unread = [] }: Queue): string {
  if (unread.length === 0) return "";
  const jobs = unread.map(({ type, pending }) => `${pending} ${type}`).join(", ");
  return `only in the queue's file, which the daemon reads at its start: ${jobs}`;
}

/** Returns a text such as `training: 1 running, 3 failed; last error: out of memory`. */
export function describeNodeJobs(row: QueueNodeRow): string {
  const counts = (["running", "completed", "failed"] as const).flatMap((state) =>
    row[state] === 0 ? [] : [`${row[state]} ${state}`],
  );
  const error = row.lastError === null ? "" : `; last error: ${row.lastError}`;
  return `${row.type}: ${counts.join(", ")}${error}`;
}
