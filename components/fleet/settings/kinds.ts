/**
 * Defines common kinds of settings for the schemas in this folder. The schema's text for a mistake says what is
 * expected; readSetting.ts makes a sentence of it. `meta` is for the documentation: `description`, and `unset`, the
 * behaviour if the setting is absent and has no default.
 */

import * as z from "zod";
import { isMapping } from "../../../hosts/mapping";

/** A YAML key without a value counts as absent. */
export const orAbsent = (value: unknown): unknown => value ?? undefined;

/** Accepts `on` and `off` as booleans. */
function truth(value: unknown): unknown {
  if (value === "true" || value === "on") return true;
  return value === "false" || value === "off" ? false : orAbsent(value);
}

export function flag(fallback: boolean) {
  return z.preprocess(truth, z.boolean("true or false").default(fallback));
}

/** Returns a switch whose default depends on other things. It is null if it is not set. */
export function optionalFlag() {
  return optional(z.preprocess(truth, z.boolean("true or false")));
}

/** Returns a switch whose default in Pulumi.yaml is `on` or `off`, which the engine does not check. */
export function onOff(fallback: boolean) {
  const words = z.union([z.boolean(), z.literal(["true", "on", "false", "off"])], "true or false");
  return words.transform((value) => truth(value) === true).prefault(fallback ? "on" : "off");
}

/** Returns the schema of an integer from 1. */
export function count(
  fallback: number,
  maximum: number,
  expected = `an integer from 1 to ${maximum}`,
) {
  // Pulumi passes numbers as text.
  const number = (value: unknown): unknown =>
    typeof value === "string" ? Number(value) : orAbsent(value);
  const schema = z.int(expected).min(1, expected).max(maximum, expected);
  return z.preprocess(number, schema.default(fallback));
}

export function seconds(fallback: number, minimum: number, maximum: number) {
  const expected = `a number of seconds from ${minimum} to ${maximum}`;
  const schema = z.number(expected).min(minimum, expected).max(maximum, expected);
  return z.preprocess(orAbsent, schema.default(fallback));
}

/** Returns the schema of one of these words. The first is the default. */
export function choice<const T extends readonly [string, ...string[]]>(...words: T) {
  const schema = z.enum(words, `one of ${words.join(", ")}`);
  return z.preprocess(orAbsent, schema.default(words[0] as never));
}

/**
 * Returns the schema of a text of a given form.
 * @param expected for messages, such as `a version such as 1.2.3`
 */
export function text(pattern: RegExp, expected: string) {
  return z.string(expected).regex(pattern, expected);
}

/** Makes a setting optional. It is null if it is not set. */
export function optional<T extends z.ZodType>(schema: T) {
  return z.preprocess(orAbsent, schema.optional()).transform((value) => value ?? null);
}

export function texts(fallback: readonly string[]) {
  const expected = "a list of texts";
  const one = z.string(expected).min(1, "a text that is not empty");
  return z.preprocess(
    orAbsent,
    z
      .array(one, expected)
      .default([...fallback])
      .readonly(),
  );
}

/** Reads host patterns from a list, or from one text with commas or blanks, as on the command line. */
export const patterns = z
  .preprocess(
    (value) => (Array.isArray(value) ? value.join(",") : value),
    text(/^(?!\s*\[)/, "host patterns"),
  )
  .transform((words): readonly string[] =>
    words.split(/[\s,]+/).filter((pattern) => pattern !== ""),
  )
  .prefault("")
  .meta({ inputType: "string | readonly string[]" });

/** Returns the schema of a mapping with only these keys. readSetting.ts suggests a known one for others. */
export function mapping<T extends z.core.$ZodLooseShape>(keys: T, expected = "a mapping") {
  const schema = z.strictObject(keys, {
    error: ({ code }) =>
      code === "unrecognized_keys" ? `only ${Object.keys(keys).join(", ")}` : expected,
  });
  return z.preprocess((value) => (value === null ? {} : value), schema);
}

const checksum = optional(text(/^[0-9a-f]{64}$/, "64 hexadecimal digits"));
const ONE_CHECKSUM = "the archive's checksum for x86_64 or aarch64";

/** The checksums of a vendor's archive by machine type; at least one is needed. */
export const checksums = mapping({ x86_64: checksum, aarch64: checksum }, ONE_CHECKSUM).refine(
  (sums) => sums.x86_64 !== null || sums.aarch64 !== null,
  ONE_CHECKSUM,
);

const enabledFlag = flag(true).meta({
  description: "`false` turns it off without deleting the settings.",
});

/** Returns whether `enabled` is false. The settings of such a feature are not checked, so they may be incomplete. */
export function isTurnedOff(value: unknown): boolean {
  return isMapping(value) && truth(value["enabled"]) === false;
}

/** Returns the schema of a feature's settings, which gives null if there are none, or `enabled` is false. */
export function feature<T extends z.core.$ZodLooseShape>(own: T) {
  const keys = { enabled: enabledFlag, ...own };
  const isUnused = (value: unknown): boolean => isEmpty(value) || isTurnedOff(value);
  return z
    .preprocess((value) => (isUnused(value) ? null : value), mapping(keys).nullable())
    .transform((settings) => {
      if (settings === null) return null;
      const { enabled, ...rest } = settings as typeof settings & { readonly enabled: boolean };
      return enabled ? (rest as unknown as z.output<z.ZodObject<T, z.core.$strict>>) : null;
    })
    .prefault({});
}

/** Like `feature`, and `on` stands for the defaults. As a union it gets no type in Pulumi.yaml, which would refuse that word. */
export function onOrMapping<T extends z.core.$ZodLooseShape>(own: T) {
  const settings = mapping({ enabled: enabledFlag, ...own });
  const forms = z.union(
    [
      z.literal(["on", "true", true]).transform(() => settings.parse({})),
      z.literal(["off", "false", false]).transform(() => null),
      settings,
    ],
    "on, off or a mapping",
  );
  return z
    .preprocess((value) => (isEmpty(value) || isTurnedOff(value) ? "off" : value), forms)
    .prefault("off");
}

/** Returns whether a value is `off` or `false`, which removes an entry of a mapping. */
export const isOff = (value: unknown): boolean => truth(value) === false;

export function isEmpty(value: unknown): boolean {
  return isMapping(value) && Object.keys(value).length === 0;
}
