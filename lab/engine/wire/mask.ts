import { isMap, isSecret, isUnknown, type Value } from "./values";

/** Replacement for a secret in a text. */
export const MASK = "[secret]";

/** Shorter secrets are not masked inside texts, where they would match too much (the CLI has the same limit). */
const MIN_LENGTH = 3;
/** Shortest part of a secret (a line, a value inside JSON) that is masked. */
const MIN_PART_LENGTH = 8;
/**
 * Paths and plain words inside a secret's JSON, such as the target of a file or the name of a step, stay readable in
 * messages. A secret that consists of such a text as a whole is still masked.
 */
const ORDINARY = /^(?:\/[a-z0-9._-]+){2,}$|^[a-z]+(?: [a-z]+)*$/;

/**
 * The strings and numbers inside the secrets of a value.
 * @param isPublic names fields that are not secret although a secret object contains them (a host name)
 */
export function secretTexts(
  value: Value,
  isPublic: (field: string) => boolean = () => false,
): string[] {
  const found = new Set<string>();
  collect(value, false, found, isPublic);
  return [...found];
}

function collect(
  value: Value,
  inSecret: boolean,
  found: Set<string>,
  isPublic: (field: string) => boolean,
): void {
  if (isSecret(value)) return collect(value["value"] ?? null, true, found, isPublic);
  if (Array.isArray(value)) {
    for (const item of value) collect(item, inSecret, found, isPublic);
  } else if (isMap(value)) {
    for (const [key, item] of Object.entries(value)) {
      collect(item, inSecret && !isPublic(key), found, isPublic);
    }
  } else if (inSecret && typeof value === "string" && !isUnknown(value)) {
    if (value.length >= MIN_LENGTH) found.add(value);
  } else if (inSecret && typeof value === "number" && String(value).length >= MIN_PART_LENGTH) {
    found.add(String(value));
  }
}

/**
 * Makes a function that masks secrets in texts: as they are, escaped as in JSON, line by line (keys, scripts), and each
 * longer string inside a secret that is JSON.
 */
export function createMasker(secrets: Iterable<string>): (text: string) => string {
  const forms = new Set<string>();
  for (const text of secrets) {
    for (const part of [text, ...partsOf(text)]) {
      forms.add(part);
      forms.add(JSON.stringify(part).slice(1, -1));
    }
  }
  // Longest first: a secret that contains another would otherwise leave its rest unmasked.
  const ordered = [...forms].sort((a, b) => b.length - a.length).map(RegExp.escape);
  if (ordered.length === 0) return (text) => text;
  // One pass, so that no secret is searched for in the masks of others.
  const any = new RegExp(ordered.join("|"), "g");
  return (text) => text.replace(any, MASK);
}

/** Parts of a longer secret that may be quoted alone: its lines, and its strings if it is JSON. */
export function partsOf(text: string): string[] {
  const parts = text.includes("\n") ? text.split("\n").map((line) => line.trim()) : [];
  if (/^\s*[[{]/.test(text)) {
    try {
      collectStrings(JSON.parse(text) as Value, parts);
    } catch {
      // Not JSON.
    }
  }
  return parts.filter((part) => part.length >= MIN_PART_LENGTH);
}

function collectStrings(value: Value, into: string[]): void {
  if (typeof value === "string")
    into.push(...(ORDINARY.test(value) ? [] : [value]), ...partsOf(value));
  else if (Array.isArray(value)) for (const item of value) collectStrings(item, into);
  else if (isMap(value)) for (const item of Object.values(value)) collectStrings(item, into);
}
