/** Defines holds, the conditions for which a host's commands wait. `holdTask` applies them. */

import { type Condition } from "./catalogue";
import { DEFERRED, type Reason } from "./outcome";

export type WaitingCause =
  "unreachable" | "unchecked" | "untrusted" | "held" | "deferred" | "limited" | "blocked";

export interface Hold extends Condition {
  /** Says what has to wait: every change of the host, its daemon's restart, its taking the lead, its tailnet login, or its secret files. */
  readonly scope: "host" | "restart" | "lead" | "join" | "secrets";
  /** The host's outcome. Unlike a held host, a deferred one is no failure. @default "held" */
  readonly cause?: WaitingCause;
  /** True if it comes before other holds, and also covers commands that have no work. @default false */
  readonly prevails?: boolean;
}

/** A command with this decision makes no connection, and the next run retries it. */
export interface Waiting extends Pick<Hold, "code" | "scope" | "prevails">, Pick<Reason, "fault"> {
  readonly kind: "waiting";
  readonly cause: WaitingCause;
  readonly why: string;
  /** The end of `why`, if that is a line to be pasted. */
  readonly line?: string;
  /** The command's further holds. */
  readonly also?: readonly Reason[];
}

const PREFIXES: Partial<Record<WaitingCause, string>> = { held: "held: ", deferred: DEFERRED };

/**
 * Returns the decision of a hold.
 * @param cause is given for a host that waits for another, whose outcome it shares
 */
export function hold(entry: Hold, why: string, cause = entry.cause ?? "held"): Waiting {
  const { code, scope, prevails } = entry;
  return { kind: "waiting", cause, why: (PREFIXES[cause] ?? "") + why, code, scope, prevails };
}

/** Ends the reason with a line that screens neither cut nor wrap, so that it can be pasted. */
export const withLine = (decision: Waiting, line: string): Waiting => ({
  ...decision,
  why: `${decision.why}: ${line}`,
  line,
});

/** Returns the reasons of these decisions, each once. */
export function reasonsOf(...decisions: readonly Waiting[]): Reason[] {
  const all = decisions.flatMap(({ code, why, line, fault, also = [] }) => [
    { code, detail: why, ...(line && { line }), ...(fault && { fault }) },
    ...also,
  ]);
  return [...new Map(all.map((reason) => [reason.detail, reason])).values()];
}
