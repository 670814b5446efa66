/** Derives the tunnels' secrets from the stack's, so that their tokens are known without a request to Cloudflare. */

import { createHmac } from "node:crypto";
import { type FleetId } from "../../../hosts/plan/fleetId";

/** Returns an HMAC-SHA256 under the stack's secret; `purpose` keeps the uses apart. */
function keyed(secret: string, purpose: string, ...values: readonly (string | number)[]): Buffer {
  return createHmac("sha256", secret)
    .update(JSON.stringify([`p2p ${purpose}`, ...values]))
    .digest();
}

/** Returns the secret that the functions below take. Fleets with different IDs share nothing, even if their setting is equal. */
export function secretOfFleet(cloudflareSecret: string, fleetId: FleetId): string {
  if (fleetId === undefined) return cloudflareSecret;
  return keyed(cloudflareSecret, "fleet", fleetId).toString("hex");
}

/**
 * Derives a tunnel's secret: base64 of 32 bytes, as Cloudflare requires.
 * @param tunnel stable key: `node:<name>` or `entry`
 * @param generation a higher one gives another secret
 */
export function tunnelSecret(secret: string, tunnel: string, generation: number): string {
  return keyed(secret, "tunnel secret", tunnel, generation).toString("base64");
}

/** Returns the content of the file for `cloudflared tunnel run --token-file`. */
export function tunnelToken(accountTag: string, tunnelId: string, tunnelSecret: string): string {
  return Buffer.from(JSON.stringify({ a: accountTag, t: tunnelId, s: tunnelSecret })).toString(
    "base64",
  );
}

/** Returns the tunnel's secret in a token; undefined for an invalid token. */
export function secretInToken(token: string): string | undefined {
  try {
    const value = JSON.parse(Buffer.from(token, "base64").toString("utf8")) as { s?: unknown };
    return typeof value.s === "string" ? value.s : undefined;
  } catch {
    return undefined;
  }
}

/** Returns a content's keyed digest of 32 hexadecimal digits. */
export function contentDigest(secret: string, content: string): string {
  return keyed(secret, "content", content).toString("hex").slice(0, 32);
}

/** Returns eight digits that only this stack can compute; they identify its DNS records. */
export function ownerMark(secret: string, hostname: string): string {
  return keyed(secret, "owner", hostname).toString("hex").slice(0, 8);
}
