import * as z from "zod";

/** Schema parts for output of hosts: sizes are limited, and control characters are removed. */

const CONTROL = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;

/** Removes control and direction characters; newline and tab stay. */
export function clean(value: string): string {
  return value.replace(CONTROL, "");
}

/** A string, cleaned and cut to `max` characters. */
export const text = (max: number) => z.string().transform((value) => clean(value).slice(0, max));

/** A whole number from 0 to 2^53. */
export const count = z.int().nonnegative();

/** At most `max` items; the rest is dropped. */
export const list = <T extends z.ZodType>(item: T, max: number) =>
  z
    .array(z.unknown())
    .transform((items) => items.slice(0, max))
    .pipe(z.array(item));

/** At most `max` entries; keys are cleaned and cut to 300 characters. */
export const record = <T extends z.ZodType>(value: T, max: number) =>
  z
    .record(z.string(), z.unknown())
    .transform((entries) =>
      Object.fromEntries(
        Object.entries(entries)
          .slice(0, max)
          .map(([key, item]) => [clean(key).slice(0, 300), item]),
      ),
    )
    .pipe(z.record(z.string(), value));

export type Parsed<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: string };

/** Bytes of output beyond which nothing is parsed. */
export const OUTPUT_LIMIT = 256 * 1024;

/** How many candidates are parsed; each may be as long as the whole output. */
const MOST_CANDIDATES = 100;

/**
 * Reads the last object in a host's output that is what the schema describes. Login scripts print before it, and
 * around it: text, JSON, and either without an end of line.
 * @param what the error calls the output: `verdict`, `facts`
 */
export function parseOutput<T extends z.ZodType>(
  what: string,
  schema: T,
  output: string,
): Parsed<z.infer<T>> {
  if (output.length > OUTPUT_LIMIT)
    return { ok: false, error: `${what}: more than ${OUTPUT_LIMIT} bytes` };
  const failures: string[] = [];
  for (const candidate of objectsIn(output)) {
    const result = parseObject(schema, candidate);
    if (result.ok) return result;
    failures.push(result.error);
    if (failures.length === MOST_CANDIDATES) break;
  }
  const start = clean(output).trim().slice(0, 200);
  const [failure = `no JSON in the output${start ? `, which begins with: ${start}` : ""}`] =
    failures;
  return { ok: false, error: `${what}: ${failure}` };
}

/** Candidates for an object, each to the end of its line: the last line first, and the outermost first on a line. */
function* objectsIn(output: string): Generator<string> {
  for (const line of output.split("\n").reverse())
    for (const { index } of line.matchAll(/^\{|\{"/g)) yield line.slice(index);
}

function parseObject<T extends z.ZodType>(schema: T, text: string): Parsed<z.infer<T>> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return { ok: false, error: `not JSON: ${clean(text).slice(0, 200)}` };
  }
  const result = schema.safeParse(value);
  if (result.success) return { ok: true, value: result.data };
  const issue = result.error.issues[0];
  return {
    ok: false,
    error: `${issue?.path.join(".") ?? ""}: ${clean(issue?.message ?? "invalid")}`,
  };
}
