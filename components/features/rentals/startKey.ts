/**
 * The key with which a machine requests its bundle. It is derived from the join secret, the provider, an expiry date and a
 * generation, so it is not stored. payload/forwarder/join/join_rules.py derives the same.
 */

import { createHmac } from "node:crypto";
import { type ExpiringCredential } from "../credentials/renewals/notice";
import { deriveBytes, secretLines } from "../identity/keys";
import { type StartProvider } from "./startScript";

/** Days between two changes of the key, and the number of such periods until it expires. */
const [SPAN, SPANS] = [30, 3];
const DAY = 86_400_000;
/** Last day of a key that does not expire. */
const NEVER = "99991231";

export interface StartKeyOptions {
  readonly provider: StartProvider;
  readonly generation: number;
  /** The result of `joinSecretOf`. */
  readonly secret: string;
  /** Headers for the shared entry: JSON with `client_id` and `client_secret`; null: none needed. */
  readonly access: string | null;
  /** @default true */
  readonly expires?: boolean;
}

/** Derives the secret behind start keys. Only voters have it. */
export function joinSecretOf(identitySecret: string): string {
  const [first = ""] = secretLines(identitySecret);
  return deriveBytes(first, "join secret").toString("hex");
}

/** @returns a word without blanks and quotes; the same for 30 days, and valid for 60 to 90 */
export function startKey(options: StartKeyOptions, now: Date): string {
  const { provider, generation, secret, access, expires = true } = options;
  const span = Math.floor(now.getTime() / DAY / SPAN);
  const lastDay = expires ? dayOf((span + SPANS) * SPAN * DAY) : NEVER;
  const name = `${provider}-${generation}-${lastDay}`;
  return [name, keyOf(name, secret), ...headersOf(access)].join(":");
}

/** Describes the start key that expires next. No run can see which one a provider's template has. */
export function oldestStartKey(now: Date): ExpiringCredential {
  const lastDay = (Math.floor(now.getTime() / DAY / SPAN) + 1) * SPAN * DAY;
  const replaced = new Date(lastDay - (SPANS - 1) * SPAN * DAY).toISOString().slice(0, 10);
  return {
    name: `a P2P_START_KEY from before ${replaced}`,
    end: new Date(lastDay).toISOString(),
    remedy: "npx fleet outputs --format onstart-env prints the current one",
    isReplaced: true,
  };
}

/**
 * Returns the same key, valid until the end of tomorrow. It is for user data, which every program on the machine can
 * read.
 * @param key result of `startKey`
 */
export function briefKey(key: string, secret: string, now: Date): string {
  const [long = "", , ...access] = key.split(":");
  const name = long.replace(/\d+$/, dayOf(now.getTime() + DAY));
  return [name, keyOf(name, secret), ...access].join(":");
}

/** Formats a day as `20261231`. */
const dayOf = (time: number): string =>
  new Date(time).toISOString().slice(0, 10).replaceAll("-", "");

function keyOf(name: string, secret: string): string {
  return createHmac("sha256", secret).update(`p2p start key\n${name}`).digest("hex");
}

function headersOf(access: string | null): string[] {
  if (access === null) return [];
  const { client_id: id, client_secret: secret } = JSON.parse(access) as Record<string, string>;
  return [id ?? "", secret ?? ""];
}
