/** Describes the verdicts on code, which hosts and the stack record alike (payload/agent/release/verdicts.py). */

import * as z from "zod";
import { count, list, text } from "../../shared/untrusted";

/** A canary can fail these checks. `services` stands for the team's, and `command` for `canaryCommand`. */
export const check = z.enum(["health", "services", "claims", "heartbeats", "command"]);
export type CanaryCheck = z.infer<typeof check>;

export const verdictState = z.enum(["rejected", "untried", "proven"]);

export interface CodeVerdict {
  /** This is null without `p2p:source`. */
  readonly commit: string | null;
  /** A digest of `p2p:daemonPaths` in that commit. Commits with the same digest share the verdict. */
  readonly content?: string;
  /** Has a digest for each pair of interpreter and requirements that the verdict covers. */
  readonly runtimes: readonly string[];
  readonly state: z.infer<typeof verdictState>;
  /** A later verdict has a higher number, so that no clock decides. */
  readonly serial: number;
  /** A rejection has the checks that failed, the hosts on which they did, and the length of that soak. */
  readonly checks?: readonly CanaryCheck[];
  /** Untried code has the host on which it has failed after its canary, if it has. */
  readonly hosts?: readonly string[];
  readonly soakSeconds?: number;
}

const verdict: z.ZodType<CodeVerdict> = z.object({
  commit: text(64).nullable(),
  content: text(16).optional(),
  runtimes: list(text(16), 512),
  state: verdictState,
  serial: count.max(2 ** 32),
  checks: list(check, 8).optional(),
  hosts: list(text(128), 8).optional(),
  soakSeconds: count.max(600).optional(),
});

/** A damaged record does not hide the host's other facts. */
export const verdictsFact = list(verdict, 8).catch([]).optional();
