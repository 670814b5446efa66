import * as z from "zod";
import { maskLogins } from "../../hosts/logins";

/** Makes the output of hosts safe to print, and schema parts that do so and limit its size. */

/** Matches whole escape sequences: colours and cursor movements, titles and links, and the choice of a character set. */
const SEQUENCE =
  /(?:\u001b\[|\u009b)[0-?]{0,64}(?:[ -/]{0,4}[@-~]|$)|\u001b\][^\u0007\u001b\n]{0,2048}(?:\u0007|\u001b\\)|\u001b(?:[()][0-Z]|[78=>cM])/g;
/** Control characters but newline and tab, direction marks, and invisible characters that no script needs. */
const CONTROL =
  /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff\u{e0000}-\u{e007f}]/gu;
/** Matches the commands that GitHub's runner obeys at the start of a line, where wrapping can put any word. */
const WORKFLOW_COMMAND =
  /(?<=:)(?=:(?:add-\w+|set-\w+|internal-[\w-]+|(?:end)?group|debug|echo|error|notice|warning|remove-matcher|save-state|stop-commands)(?:\s|::))/gi;
/**
 * Matches what is obeyed anywhere in a line: `##[error]` by GitHub, `##vso[` by Azure, `##teamcity[`; `<{%fg 1%}>` by
 * Pulumi.
 */
const DIRECTIVE = /(?<=##)(?=(?:vso|teamcity)?\[)|(?<=<\{)(?=%)/gi;
/** Matches texts with nothing to clean. Most are names of nodes, and every host lists all the others. */
const PLAIN = /^[\w ./-]*$/;

/**
 * Returns the text so that it commands no terminal, CI runner or Pulumi, and shows no password of an address. Newline
 * and tab stay.
 */
export function clean(value: string): string {
  const visible = value.replace(SEQUENCE, "").replace(CONTROL, "");
  return maskLogins(visible).replace(WORKFLOW_COMMAND, " ").replace(DIRECTIVE, " ");
}

/**
 * Cleans like `clean`, and also removes line breaks, so that the text cannot add a line that looks like one of ours.
 */
export function singleLine(value: string): string {
  if (PLAIN.test(value)) return value;
  return clean(value).replace(/[\n\t]+/g, " ");
}

/** Returns the first `max` code units of a text, without half a character at the end. */
const startOf = (value: string, max: number): string =>
  value.slice(0, max).replace(/[\ud800-\udbff]$/, "");

/** Returns the last `max` code units of a text, without half a character at the start. */
const endOf = (value: string, max: number): string =>
  value.slice(value.length - max).replace(/^[\udc00-\udfff]/, "");

/** Returns one clean line. A text that is too long gets `…` in place of its middle, because its end often has the cause. */
function shortLine(value: string, max: number): string {
  const line = singleLine(value);
  if (line.length <= max) return line;
  const half = Math.floor(max / 2);
  return `${startOf(line, half)}…${endOf(line, max - half - 1)}`;
}

/** Accepts a text, and makes it one clean line of at most `max` characters. */
export const text = (max: number) => z.string().transform((value) => shortLine(value, max));

/** Accepts a text like `text`, but keeps its line breaks: for the content of a file, or a diff. */
export const lines = (max: number) => z.string().transform((value) => startOf(clean(value), max));

/** Accepts a whole number from 0 to 2^53. */
export const count = z.int().nonnegative();

/** Accepts a list, and keeps its first `max` items. */
export const list = <T extends z.ZodType>(item: T, max: number) =>
  z
    .array(z.unknown())
    .transform((items) => items.slice(0, max))
    .pipe(z.array(item));

const NAME_LENGTH = 128;

/** Accepts the name of a node. */
export const nodeName = text(NAME_LENGTH);

const isTextList = (value: unknown): boolean =>
  Array.isArray(value) && value.every((item) => typeof item === "string");

/**
 * Accepts any number of nodes' names. Only the limit on the whole output applies, so that no node is dropped. Every
 * host lists all the others, and `z.array` would make several objects for each name.
 */
export const nodeNames = z
  .custom<string[]>(isTextList, "expected a list of names")
  .transform((names) => names.map((name) => shortLine(name, NAME_LENGTH)));

/** Returns the paths of the lists in `raw` of which `list` has kept only the start in `parsed`. */
export function cutLists(raw: unknown, parsed: unknown, path: readonly string[] = []): string[] {
  if (!raw || !parsed || typeof raw !== "object" || typeof parsed !== "object") return [];
  const isList = Array.isArray(raw) && Array.isArray(parsed);
  if (isList && parsed.length > 0 && parsed.length < raw.length) return [path.join(".")];
  if (Object.values(parsed).every((item) => typeof item !== "object")) return [];
  return Object.entries(parsed).flatMap(([key, item]) =>
    cutLists(Reflect.get(raw, key), item, [...path, key]),
  );
}

const KEY_LENGTH = 300;

/** Returns a mapping's first entries under clean keys. Nearly always that is the mapping itself, which is not copied. */
function firstEntries(raw: unknown, max: number): unknown {
  if (!raw || typeof raw !== "object" || Array.isArray(raw)) return raw;
  const keys = Object.keys(raw);
  const cleanKey = (key: string): string => singleLine(key).slice(0, KEY_LENGTH);
  if (keys.length <= max && keys.every((key) => cleanKey(key) === key)) return raw;
  const entries = Object.entries(raw).slice(0, max);
  return Object.fromEntries(entries.map(([key, item]) => [cleanKey(key), item]));
}

/** Accepts a mapping, and keeps its first `max` entries; keys are cleaned and cut to 300 characters. */
export const record = <T extends z.ZodType>(value: T, max = Infinity) =>
  z.preprocess((raw) => firstEntries(raw, max), z.record(z.string(), value));

export type Parsed<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: string };

/** Bytes of output beyond which nothing is parsed. */
const OUTPUT_LIMIT = 256 * 1024;

/** How many candidates are parsed; each may be as long as the whole output. */
const MAX_CANDIDATES = 100;

/**
 * Reads the last object in a host's output that is what the schema describes. Login scripts print before it, and
 * around it: text, JSON, and either without an end of line.
 * @param what the error calls the output: `verdict`, `facts`
 * @param complete gets the result together with the JSON that it was made from
 */
export function parseOutput<T extends z.ZodType>(
  what: string,
  schema: T,
  output: string,
  limit = OUTPUT_LIMIT,
  complete: (value: z.infer<T>, raw: unknown) => z.infer<T> = (value) => value,
): Parsed<z.infer<T>> {
  if (output.length > limit) return { ok: false, error: `${what}: more than ${limit} bytes` };
  const failures: string[] = [];
  for (const candidate of objectsIn(output)) {
    const result = parseObject(schema, candidate);
    if (result.ok) return { ok: true, value: complete(result.value.parsed, result.value.raw) };
    failures.push(result.error);
    if (failures.length === MAX_CANDIDATES) break;
  }
  const start = singleLine(output).trim().slice(0, 200);
  const [failure = `no JSON in the output${start ? `, which begins with: ${start}` : ""}`] =
    failures;
  return { ok: false, error: `${what}: ${failure}` };
}

/**
 * Yields candidates for an object, each to the end of its line: the last line first, and the outermost first on a line.
 */
function* objectsIn(output: string): Generator<string> {
  for (const line of output.split("\n").reverse())
    for (const { index } of line.matchAll(/^\{|\{"/g)) yield line.slice(index);
}

function parseObject<T extends z.ZodType>(
  schema: T,
  text: string,
): Parsed<{ parsed: z.infer<T>; raw: unknown }> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return { ok: false, error: `not JSON: ${clean(text.slice(0, OUTPUT_LIMIT)).slice(0, 200)}` };
  }
  const result = schema.safeParse(value);
  if (result.success) return { ok: true, value: { parsed: result.data, raw: value } };
  const issue = result.error.issues[0];
  return {
    ok: false,
    error: `${singleLine(issue?.path.join(".") ?? "")}: ${singleLine(issue?.message ?? "invalid")}`,
  };
}
