/** Describes how each host ended, in one shape for the report, the outputs and the policy. */

import { type KeyFault } from "../../ssh/failure";
import { type Debt } from "../state/hosts";
import { type OutcomeKind } from "../state/recapWords";

export type { OutcomeKind };

export type { Debt };

/** Says why a host cannot be used, or its daemon is down. `hostStep` has the step for each. */
export type HostFault =
  | KeyFault
  | "unreachable"
  | "stalled"
  | "login-refused"
  | "host-key-changed"
  | "untrusted"
  | "slow"
  | "degraded"
  /** It belongs to another stack or fleet. */
  | "other-fleet"
  | "stopped"
  /** Its daemon is stopped, and only its owner can log in. */
  | "stopped-at-owner"
  | "crashed";

/** Says why a host is not as wanted. */
export interface Reason {
  /** The code of an entry of the catalogue. */
  readonly code: string;
  readonly detail: string;
  /** The end of `detail`, if that is a line to be pasted. */
  readonly line?: string;
  /** Chooses the step for a host that cannot be used. @default `unreachable` */
  readonly fault?: HostFault;
}

export interface Outcome extends Partial<Reason> {
  /** The host's further holds; left out if it has at most one. */
  readonly also?: readonly Reason[];
  /** The code of the reason that holds only the host's release, and so keeps no lead from it. */
  readonly releaseHeldBy?: string | undefined;
  readonly host: string;
  readonly provider: string;
  readonly role: "voter" | "worker" | "none";
  readonly kind: OutcomeKind;
  /** What changed, why it failed, why it was not checked; without times, so that it is the same in the next run. */
  readonly detail: string;
  /** Says `detail` in the user's terms, where screens show that instead. */
  readonly summary?: string;
  /** Remarks that are not failures. */
  readonly notes: readonly string[];
}

/** Returns all of a host's reasons as one text. */
export const allReasons = ({ detail, also = [] }: Pick<Outcome, "detail" | "also">): string =>
  [detail, ...also.map((reason) => reason.detail)].join("; also ");

/** Begins the `why` of a deferred host. Stored debts have no other mark, so this is part of the format. */
export const DEFERRED = "deferred: ";

const PENDING: readonly OutcomeKind[] = ["unreachable", "untrusted", "deferred"];
/** The run did not get to these hosts, so one that was deferred still is. */
const PASSED_OVER: readonly OutcomeKind[] = ["limited", "held"];

/**
 * Returns the pending hosts of this run. Those that were pending already keep `since` from the last run.
 * @param switched has the hosts that run the wanted release, which a deferred one can have taken by itself
 */
export function debtsOf(
  outcomes: readonly Outcome[],
  previous: Readonly<Record<string, Debt>>,
  now: string,
  switched: readonly string[] = [],
): Record<string, Debt> {
  return Object.fromEntries(
    outcomes.flatMap(({ host, kind, detail }): [string, Debt][] => {
      const old = previous[host];
      if (PENDING.includes(kind)) return [[host, { since: old?.since ?? now, why: detail }]];
      if (kind === "unchecked" && old) return [[host, old]];
      const stillWaits = PASSED_OVER.includes(kind) && !switched.includes(host);
      return stillWaits && old?.why.startsWith(DEFERRED) ? [[host, old]] : [];
    }),
  );
}
