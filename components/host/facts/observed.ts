/** Describes what the observer has recorded on a host (payload/agent/facts/observed.py). */

import * as z from "zod";
import { count, list, text } from "../../shared/untrusted";

/** Turns seconds since 1970 into ISO 8601. */
const time = count
  .max(2 ** 33)
  .transform((seconds) => new Date(seconds * 1000).toISOString().replace(".000", ""));

/** A frame in a library has a dotted name, and neither file nor line. */
const frame = z
  .tuple([text(100), text(100), count])
  .transform(([name, file, line]) => ({ function: name, ...(file !== "" && { file, line }) }));

/** Describes the stalls at one place. The stacks are those of the longest one, innermost frame first. */
const stall = z.object({
  program: z.enum(["daemon", "loop"]),
  /**
   * `blocked`: the loop ran or waited in `stack`. `starved`: `thread` kept it from running. `unseen`: C code kept the
   * observer from running, and `stack` is from just after that. `frozen`: the process did not run at all. `pool`: the
   * loop ran, but its default thread pool was full, mostly of `threadStack`.
   */
  cause: z.enum(["blocked", "starved", "unseen", "frozen", "pool"]),
  /** This and `longestSeconds` cover the last 24 hours. */
  count,
  longestSeconds: count,
  firstAt: time,
  /** The end of the latest stall, and its length. */
  at: time,
  seconds: count,
  /** How much of the longest stall, or of the pool, this place has taken. */
  percent: count,
  lasts: z.boolean().default(false),
  /** When the process last ended during a stall at this place. */
  fatalAt: time.optional(),
  stack: list(frame, 12),
  /** Names another thread that was busy meanwhile, or is empty. */
  thread: text(60),
  threadStack: list(frame, 12),
  /** The index of the blocked coroutine in `stack`, or of the thread's function in `threadStack`. Left out before 0.12.0. */
  named: count.optional(),
});

const shortage = z.object({
  at: time,
  percent: count,
  totalBytes: count,
  /** Says what followed: nothing yet, less use, a kill for lack of memory, a reboot, or the daemon's exit. */
  outcome: z.enum(["lasts", "eased", "kill", "reboot", "exit"]),
  trees: list(z.object({ name: text(80), bytes: count, processes: count }), 5),
});

/** It is null if `p2p:observer` is off. A damaged record counts as empty. */
export const observedFact = z
  .object({
    /** The running daemon has loaded the observer. */
    isActive: z.boolean(),
    stalls: list(stall, 64).catch([]),
    shortages: list(shortage, 4).catch([]),
  })
  .nullable()
  .catch(null)
  .optional();

export type Frame = z.infer<typeof frame>;
export type Stall = z.infer<typeof stall>;
export type Shortage = z.infer<typeof shortage>;
