/** Reads one setting by its schema, and reports every mistake in it. */

import type * as z from "zod";
import { suggestFrom } from "../../../hosts/suggestions";

/**
 * Reports a mistake in a setting.
 * @param key below `p2p:`, such as `policy.maxFailed`
 */
export type Fail = (key: string, expected: string, got: unknown) => void;

/** Returns the setting's value, or undefined after reporting its mistakes. */
export function readSetting<T extends z.ZodType>(
  schema: T,
  key: string,
  value: unknown,
  fail: Fail,
): z.output<T> | undefined {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  for (const issue of result.error.issues.flatMap(nearest)) tell(issue, key, value, fail);
  return undefined;
}

type Issue = z.core.$ZodIssue;

/** If a value may have several forms, returns the mistakes for the form with matching keys. */
function nearest(issue: Issue): Issue[] {
  if (issue.code !== "invalid_union") return [issue];
  const inside = issue.errors.find((issues) =>
    issues.some(({ code, path }) => code === "unrecognized_keys" || path.length > 0),
  );
  if (inside === undefined) return [issue];
  return inside.flatMap((one) => nearest({ ...one, path: [...issue.path, ...one.path] }));
}

function tell(issue: Issue, key: string, value: unknown, fail: Fail): void {
  const path = issue.code === "invalid_key" ? issue.path.slice(0, -1) : issue.path;
  const place = path.reduce<string>(
    (text, step) => (typeof step === "number" ? `${text}[${step}]` : `${text}.${String(step)}`),
    key,
  );
  if (issue.code === "unrecognized_keys") {
    const known = issue.message.replace(/^only /, "").split(", ");
    for (const name of issue.keys) fail(place, `${issue.message}${advice(name, known)}`, name);
  } else if (issue.code === "invalid_key") {
    fail(place, issue.issues[0]?.message ?? issue.message, issue.path.at(-1));
  } else {
    fail(place, issue.message, path.reduce<unknown>(within, value));
  }
}

function within(value: unknown, step: PropertyKey): unknown {
  return value !== null && typeof value === "object"
    ? (value as Record<PropertyKey, unknown>)[step]
    : undefined;
}

/** Returns a sentence for each unknown setting, in their order. */
export function unknownSettings(names: readonly string[], known: readonly string[]): string[] {
  return names
    .filter((name) => !known.includes(name))
    .map((name) => `p2p:${name}: there is no such setting${advice(name, known)}`);
}

function advice(key: string, known: readonly string[]): string {
  const { hint } = suggestFrom(known)(key);
  return hint === undefined ? "" : ` (${hint.replace(/^D/, "d")})`;
}
