/** Describes what a probe reports about the team's services, and about training loops that are not among them. */

import * as z from "zod";
import { count, list, record, text } from "../../shared/untrusted";
import { support } from "./service";

const teamService = z.object({
  /** A service of the leader is in `standby` after its host has stepped down. */
  condition: z.enum(["running", "standby", "crashed", "stopped", "absent"]),
  /** The last error, or why it does not run. */
  why: text(600).nullable(),
  /** Counts the program's exits in the last ten minutes. */
  exits: count,
  /** When the program started, in seconds since 1970. */
  since: z.number().nullable(),
  leaderOnly: z.boolean(),
  /** The host's current release has it. */
  wanted: z.boolean(),
  /** The facts about the service's runner, in the same form as for a support service. */
  installed: support.nullable(),
});

export const teamServicesFact = record(teamService, 32).optional();

const ownLoop = z.object({
  kind: z.enum(["unit", "cron", "starter", "program", "launchd", "process"]),
  /** Unit name, file path or process ID. */
  id: text(300),
  /** A sentinel restarts a watchdog, which restarts the loop. @default loop */
  role: z.enum(["sentinel", "watchdog", "loop"]).optional(),
  /** The commands that end it. There are none for a line in a file, or for a process that ends with its job. */
  stop: list(text(700), 8).optional(),
  /** Has only the loop's variables that are about restarts, and only switches and numbers. */
  variables: record(text(16), 64),
  /** When the loop started, in seconds since 1970. It is absent unless the loop runs. */
  startedAt: z.number().optional(),
});

export const ownLoopsFact = list(ownLoop, 16).optional();

export type TeamServiceFact = z.infer<typeof teamService>;
