/** An orphan is an object at Cloudflare or Tailscale that no host uses and no stack's state contains. */

export type OrphanKind =
  "application" | "policy" | "service token" | "DNS record" | "tunnel" | "device" | "auth key";

export interface Orphan {
  readonly kind: OrphanKind;
  readonly id: string;
  readonly name: string;
  /** ISO 8601: when it was created, or when a device was last seen; null if unknown. */
  readonly since: string | null;
  /** Its cost, or what it blocks. */
  readonly effect: string;
  /** True if this stack has provably created it; others are never removed. */
  readonly isOurs: boolean;
}

/** The age from which an object can be an orphan, and how the help says it. */
export const MIN_AGE = { milliseconds: 3_600_000, text: "an hour" } as const;

/**
 * Returns whether an object is older than MIN_AGE. A newer one may belong to a run that has not saved it in its state
 * yet.
 */
export function isOld(since: string | null | undefined, now: Date): boolean {
  const time = Date.parse(since ?? "");
  return Number.isNaN(time) || now.getTime() - time > MIN_AGE.milliseconds;
}
