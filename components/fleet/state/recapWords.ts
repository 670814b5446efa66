/** Defines the words in which a recap stores its results. The decisions that choose them lie in the folders above. */

/** Says how a host has ended in a run. */
export type OutcomeKind =
  | "healthy"
  | "changed"
  | "planned"
  | "failed"
  | "held"
  /** Left unchanged, because a restart would end training. */
  | "deferred"
  /** Outside `p2p:limit`: skipped by the operator, not a failure. */
  | "limited"
  | "blocked"
  /** Its daemon runs but has no peer. */
  | "isolated"
  | "unreachable"
  /** Not asked, because `p2p:probe` is off. */
  | "unchecked"
  | "untrusted"
  | "absent"
  /** Self-managed, and its peers hear from it. */
  | "member"
  /** Self-managed, and not heard from yet. */
  | "awaited"
  | "skipped"
  | "refused";

/** Says what to suspect on this machine, if it has reached no host. */
export type NoContact = "network" | "login";

/** Says how many daemons lead. */
export type LeadershipState = "one" | "waiting" | "none" | "several" | "unknown";

/** Says why a path, relay, monitor or service has carried no request. */
export type Cause =
  | "login refused"
  | "certificate refused"
  | "name not resolved"
  | "refused"
  | "filtered"
  | "no route"
  | "timed out"
  | "not tried"
  | "failed";

/** One failure with all hosts that have it. */
export interface FailedCheck {
  readonly kind: "path" | "relay" | "monitor" | "service";
  /** The path (`direct`, `tailscale`, `cloudflare`), the relay, the monitor's host, or the service. */
  readonly name: string;
  /** Whether the request goes to the host or comes from it. */
  readonly direction: "to" | "from";
  readonly reason: string;
  readonly cause: Cause;
  readonly hosts: readonly string[];
}
