/**
 * Start scripts have reusable auth keys, which expire. This decides when they are renewed. A key class is a named entry
 * of the settings, and each renewal adds a generation of its key. The old key stays valid until it expires, so that
 * there is time to update the start scripts.
 * Example: a key of 90 days has 29 left. The run makes a new one, and keeps both.
 * Rules: components/features/tailnet/README.md#keys-for-start-scripts
 */

import { type KnownKey } from "../../fleet/state/tailnet";
import { type ExpiringCredential } from "../credentials/renewals/notice";
import { type ApiResult } from "./survey";

export interface KeyClass {
  readonly class: string;
  readonly tags: readonly string[];
  /** Days until a key expires; 90 at most. */
  readonly days: number;
  readonly ephemeral: boolean;
}

export interface WantedKey extends KeyClass {
  readonly generation: string;
  /** True for the key that new start scripts get. */
  readonly isNewest: boolean;
}

const DAY_MS = 86_400_000;
/** A key is replaced when less than this share of its lifetime is left. */
const RENEWAL_SHARE = 1 / 3;

/**
 * Returns the keys to register: those that are still valid, and a new one for a class whose newest expires soon.
 * @param invalidIds IDs of keys that are no longer valid: they are removed, and the newest of a class is replaced
 * @param areRevoked is true if none of the previous keys may stay
 */
export function keysOf(
  classes: readonly KeyClass[],
  previousKeys: readonly KnownKey[],
  now: Date,
  invalidIds: readonly string[] = [],
  areRevoked = false,
): WantedKey[] {
  return classes.flatMap((keyClass) => {
    const ofClass = previousKeys.filter((key) => key.class === keyClass.class);
    const newGeneration = newGenerationName(now, ofClass);
    const validKeys = (areRevoked ? [] : ofClass)
      .filter((key) => !isGone(key, invalidIds) && expiryOf(key, keyClass.days) > now.getTime())
      .map(({ generation, expires }) => ({
        generation,
        ends: expiryOf({ generation, expires }, keyClass.days),
      }))
      .sort((a, b) => a.generation.localeCompare(b.generation, "en", { numeric: true }));
    const newest = validKeys.at(-1);
    const isFresh =
      newest !== undefined && newest.ends - now.getTime() > keyClass.days * DAY_MS * RENEWAL_SHARE;
    const generations = [
      ...new Set([
        ...validKeys.map(({ generation }) => generation),
        ...(isFresh ? [] : [newGeneration]),
      ]),
    ];
    return generations.map((generation) => ({
      ...keyClass,
      generation,
      isNewest: generation === generations.at(-1),
    }));
  });
}

function isGone({ id }: KnownKey, invalidIds: readonly string[]): boolean {
  return typeof id === "string" && invalidIds.includes(id);
}

/** Names a new generation by today's date, with a number if the class has that name already. */
function newGenerationName(now: Date, ofClass: readonly KnownKey[]): string {
  const day = now.toISOString().slice(0, 10);
  const numbers = ofClass
    .filter(({ generation }) => generation.startsWith(day))
    .map(({ generation }) => Number(generation.slice(day.length + 1) || 1));
  return numbers.length === 0 ? day : `${day}-${Math.max(...numbers) + 1}`;
}

type Life = Pick<KnownKey, "generation" | "expires">;

function expiryOf({ generation, expires }: Life, days: number): number {
  const reported = expires === null ? NaN : Date.parse(expires);
  return Number.isNaN(reported) ? Date.parse(generation.slice(0, 10)) + days * DAY_MS : reported;
}

/**
 * Returns when the newest key of each class expires (ISO 8601), by description. It is computed from the day in the
 * key's name, because the API's value is known only after the run that creates the key.
 */
export function expiriesOf(keys: readonly WantedKey[]): Record<string, string> {
  const newest = keys.filter(({ isNewest }) => isNewest);
  return Object.fromEntries(
    newest.map(({ class: name, generation, days }) => [
      `the key for start scripts of ${name}`,
      new Date(expiryOf({ generation, expires: null }, days)).toISOString(),
    ]),
  );
}

/** Returns the keys that have a successor. Start scripts keep them until a person puts in the new one. */
export function replacedKeys(
  keys: readonly WantedKey[],
  previousKeys: readonly KnownKey[],
): ExpiringCredential[] {
  const replaced = keys.filter(({ isNewest }) => !isNewest).map(keyName);
  return previousKeys
    .filter((key) => replaced.includes(keyName(key)))
    .map((key) => ({
      name: `the tailnet's auth key ${keyName(key)}`,
      end: key.expires,
      remedy: "give start scripts its successor, from the output startKeys",
      isReplaced: true,
    }));
}

export type CheckedKey = KnownKey & { readonly id: string };

/** Returns the keys whose validity is checked with the API; expired ones are skipped. */
export function keysToCheck(previousKeys: readonly KnownKey[], now: Date): CheckedKey[] {
  return previousKeys.filter(
    (key): key is CheckedKey =>
      typeof key.id === "string" &&
      (key.expires === null || Date.parse(key.expires) > now.getTime()),
  );
}

/** Returns warnings about keys for start scripts that were revoked or could not be checked. */
export function goneWarnings(
  invalidIds: ApiResult<readonly string[]>,
  checkedKeys: readonly CheckedKey[],
): string[] {
  if ("why" in invalidIds)
    return checkedKeys.length === 0
      ? []
      : [`${invalidIds.why}; whether the keys for start scripts are still valid is unknown`];
  const names = checkedKeys.filter((key) => isGone(key, invalidIds.value)).map(keyName);
  if (names.length === 0) return [];
  return [
    `tailnet: ${names.join(", ")} was revoked or deleted, or is not visible with these credentials: new hosts cannot join with it, and start scripts need the newest (output startKeys)`,
  ];
}

/** Returns the logical name of the key's resource. */
export function keyName({
  class: name,
  generation,
}: Pick<WantedKey, "class" | "generation">): string {
  return `${name}-${generation}`;
}

/** The Personal and Starter plans' limits (tailscale.com/pricing, 2026-09). */
const TAGGED_RESOURCES = 50;
const EPHEMERAL_MINUTES = 1_000;

/** Returns warnings about the limits of Tailscale's plans, from the number of tagged devices. */
export function pricingWarnings(devices: number, ephemeralClasses: readonly string[]): string[] {
  return [
    ...(devices > TAGGED_RESOURCES * 0.8
      ? [
          `tailnet: ${devices} tagged devices; Tailscale's Personal plan allows ${TAGGED_RESOURCES}${devices > TAGGED_RESOURCES ? ", so hosts beyond it cannot join there" : ""}; npx fleet orphans lists those that no host uses`,
        ]
      : []),
    ...(ephemeralClasses.length > 0
      ? [
          `tailnet: keys of ${ephemeralClasses.join(", ")} are ephemeral: a device that leaves within four hours uses metered minutes (${EPHEMERAL_MINUTES} a month on the Personal and Standard plans), and one that stays counts as a tagged device`,
        ]
      : []),
  ];
}
