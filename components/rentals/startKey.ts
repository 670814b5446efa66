/**
 * The key with which a machine requests its bundle. It is derived from the fleet's secret, the provider, an expiry date
 * and a generation, so it is not stored. payload/forwarder/start_bundle.py derives the same.
 */

import { createHmac } from "node:crypto";
import { type StartProvider } from "./startScript";

/** Days between two changes of the key, and the number of such periods until it expires. */
const [SPAN, SPANS] = [30, 3];
const DAY = 86_400_000;

export interface StartKeyOptions {
  readonly provider: StartProvider;
  readonly generation: number;
  /** The fleet's secret, as in its file. */
  readonly secret: string;
  /** Headers for the shared entry: JSON with `client_id` and `client_secret`; null: none needed. */
  readonly access: string | null;
}

/** @returns a word without blanks and quotes; the same for 30 days, and valid for 60 to 90 */
export function startKey(options: StartKeyOptions, now: Date): string {
  const { provider, generation, secret, access } = options;
  const span = Math.floor(now.getTime() / DAY / SPAN);
  const name = `${provider}-${generation}-${dayOf((span + SPANS) * SPAN * DAY)}`;
  return [name, keyOf(name, secret), ...headersOf(access)].join(":");
}

/**
 * The same key, valid until the end of tomorrow: for user data, which every program on the machine can read.
 * @param key result of `startKey`
 */
export function briefKey(key: string, secret: string, now: Date): string {
  const [long = "", , ...access] = key.split(":");
  const name = long.replace(/\d+$/, dayOf(now.getTime() + DAY));
  return [name, keyOf(name, secret), ...access].join(":");
}

/** `20261231` */
const dayOf = (time: number): string =>
  new Date(time).toISOString().slice(0, 10).replaceAll("-", "");

function keyOf(name: string, secret: string): string {
  // The file may have several secrets: forwarders sign with the first, and accept each.
  const [first = ""] = secret.trim().split(/\s*\n\s*/);
  return createHmac("sha256", first).update(`p2p start key\n${name}`).digest("hex");
}

function headersOf(access: string | null): string[] {
  if (access === null) return [];
  const { client_id: id, client_secret: secret } = JSON.parse(access) as Record<string, string>;
  return [id ?? "", secret ?? ""];
}
