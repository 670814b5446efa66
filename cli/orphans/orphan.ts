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

const HOUR_MS = 3_600_000;

/**
 * Returns whether an object is over an hour old. A newer one may belong to a run that has not saved it in its state
 * yet.
 */
export function isOld(since: string | null | undefined, now: Date): boolean {
  const time = Date.parse(since ?? "");
  return Number.isNaN(time) || now.getTime() - time > HOUR_MS;
}
