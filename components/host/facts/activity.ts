/** Describes what a forwarder has counted of its daemon's work (payload/forwarder/jobs/activity.py). */

import * as z from "zod";
import { count, list, text } from "../../shared/untrusted";

const seconds = z.number().nonnegative();

/** Counts the daemon's answers to one kind of request. A 429 for lack of capacity is neither served nor failed. */
const answers = z.object({
  served: count,
  failedInARow: count,
  /** This is null if the daemon gave no answer. */
  lastStatus: count.nullable(),
  lastAgeSeconds: seconds.nullable(),
  servedAgeSeconds: seconds.nullable(),
  /** The age of the first of the failures in a row. */
  failingSeconds: seconds.nullable(),
});

/** It is absent before 0.9.0. The counts begin anew when the forwarder restarts. */
export const activityFact = z
  .object({
    /** The ages of the daemon's own last claims, the oldest first. */
    claimsSent: list(seconds, 16),
    /** The fate of the last of them: `job`, `no-job`, `refused` or `unanswered`. */
    lastClaim: text(16).nullable(),
    claims: answers,
    /** The leader's answers to the daemon's own claims, except the last one. It is absent before 0.10.0. */
    leaderAnswers: answers.optional(),
    jobStarts: answers,
  })
  .optional()
  .catch(undefined);

export type Answers = z.infer<typeof answers>;

/** Describes the last of the failed answers. */
export function describeAnswer({ lastStatus }: Answers): string {
  if (lastStatus === 200) return "it answers as a follower, from its fallback queue";
  return lastStatus === null ? "no answer" : `HTTP ${lastStatus}`;
}
