/** Ed25519 keys that are derived from `p2p:identitySecret`, so that every run has the same ones and none is stored. */

import { createPrivateKey, hkdfSync, type KeyObject } from "node:crypto";
import { type FleetId } from "../../../hosts/plan/fleetId";

/** An Ed25519 key in PKCS #8 (RFC 8410), before its 32 bytes. */
const PKCS8_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");

/** A secret has to be this long, because certificates are public, and a guess can be checked against them. */
const MIN_SECRET_LENGTH = 32;

/**
 * Returns the secret's lines. It has a second one while the root is replaced: the first issues, and both are trusted.
 */
export function secretLines(text: string): string[] {
  const lines = text.split("\n").map((line) => line.trim());
  return [...new Set(lines.filter((line) => line !== ""))];
}

/** Returns the lines from which one fleet derives its keys. Fleets with different IDs share none, even if their setting is equal. */
export function linesOfFleet(text: string, fleetId: FleetId): string[] {
  return secretLines(text).map((line) =>
    fleetId === undefined ? line : deriveBytes(line, "fleet", fleetId).toString("hex"),
  );
}

/** Returns why the secret cannot be used, without quoting it. */
export function whyUnusableSecret(text: string): string | undefined {
  const lines = secretLines(text);
  if (lines.length === 0) return "it is blank";
  if (lines.length > 2) return "it has more than two lines";
  if (lines.some((line) => line.length < MIN_SECRET_LENGTH))
    return `it has fewer than ${MIN_SECRET_LENGTH} characters, and can be guessed`;
  return undefined;
}

/**
 * @param secret one line of the secret
 * @param label what the bytes are for; different labels give independent bytes
 * @returns 32 bytes
 */
export function deriveBytes(secret: string, ...label: readonly (string | number)[]): Buffer {
  // The label is the salt, because HKDF's info is limited to 1024 bytes and an RSA host key may be longer.
  return Buffer.from(hkdfSync("sha256", secret, JSON.stringify(label), "p2p identity", 32));
}

/** @param seed 32 secret bytes */
export function keyFromSeed(seed: Buffer): KeyObject {
  const key = Buffer.concat([PKCS8_PREFIX, seed]);
  return createPrivateKey({ key, format: "der", type: "pkcs8" });
}

export function deriveKey(secret: string, ...label: readonly (string | number)[]): KeyObject {
  return keyFromSeed(deriveBytes(secret, ...label));
}
