/**
 * Warns about unquoted values that are meant as strings, but that the daemon's YAML 1.1 parser reads as a number, a
 * boolean or a date. For example, it reads the region `no` as false.
 */

import { type KeyDoc } from "../fields";
import { type Path, quote, type Report } from "../finding";
import { type PlainWord } from "../plainWord";
import { type Reading } from "../reader";
import { HOST_SCHEMA } from "../schema";

/** These keys hold a host name, or a list of host names. */
const NAME_KEYS: ReadonlySet<string> = new Set(
  `p2p_voters priority_hosts excluded_hosts exclude_hosts excluded_nodes preferred_leader coordinator
   raft_members coordinator_nodes ssh_jump relay_primary relay_secondary relay_tertiary
   relay_quaternary`.split(/\s+/),
);
/** These keys hold strings that only the daemon or other tools use. */
const FOREIGN_TEXT_KEYS = ["region", "storage_type", "external_storage_path", "ssh_proxy"];
const SCHEMA_KEY_TYPES = Object.entries(HOST_SCHEMA).map(
  ([key, type]) => [key, (type.meta() as unknown as KeyDoc).type] as const,
);
const isTextType = (type: string) =>
  !type.startsWith("boolean") && type !== "price" && !type.startsWith("integer");
const TEXT_KEYS: ReadonlySet<string> = new Set([
  ...SCHEMA_KEY_TYPES.filter(([, type]) => isTextType(type)).map(([key]) => key),
  ...FOREIGN_TEXT_KEYS,
]);
/** These keys are skipped here, because other rules report what is wrong with their values. */
const KEYS_CHECKED_ELSEWHERE: ReadonlySet<string> = new Set([
  "status",
  ...SCHEMA_KEY_TYPES.filter(([, type]) => !isTextType(type)).map(([key]) => key),
]);

export function readingRules(readings: readonly Reading[]): Report[] {
  return readings.flatMap((reading): Report[] => {
    const { path, atKey, source, word } = reading;
    const isName = isHostName(reading);
    if (!isName && !isMisread(reading)) return [];
    const consequence = isName ? "; no node has that name" : "";
    return [
      {
        code: "daemon-reading",
        path,
        atKey,
        message: `the daemon reads ${source === "" ? "nothing" : quote(source).slice(1, -1)} as ${KIND_LABELS[word.kind]}${valueSuffix(word)}${consequence}`,
        hint: `write ${quote(source)}, in quotes`,
      },
    ];
  });
}

const KIND_LABELS: Readonly<Record<PlainWord["kind"], string>> = {
  text: "a text",
  null: "no value",
  boolean: "the boolean",
  number: "the number",
  date: "a date",
  unreadable: "nothing",
};

function valueSuffix({ kind, text }: PlainWord): string {
  return kind === "boolean" || kind === "number" ? ` ${quote(text).slice(1, -1)}` : "";
}

function isHostName({ path, atKey }: Reading): boolean {
  if (atKey) return path.length === 2 && path[0] === "hosts";
  return NAME_KEYS.has(lastKey(path));
}

/**
 * Returns whether the daemon reads a value differently from what its author probably meant. `64` is harmless, but `010`
 * becomes 8 and `1:30` becomes 90.
 */
function isMisread({ path, atKey, source, word }: Reading): boolean {
  const key = lastKey(path);
  if (!atKey && KEYS_CHECKED_ELSEWHERE.has(key)) return false;
  if (!atKey && TEXT_KEYS.has(key)) return word.kind === "date" || word.text !== source;
  const isOctalOrBase60 = word.kind === "number" && /^[-+]?0[0-7_]+$|:/.test(source);
  return isOctalOrBase60 || (atKey && word.kind === "boolean");
}

function lastKey(path: Path): string {
  return String(path.toReversed().find((segment) => typeof segment === "string") ?? "");
}
