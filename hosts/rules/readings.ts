/** Names and texts without quotes that the daemon reads as something else (YAML 1.1). */

import { type KeyDoc } from "../fields";
import { type Path, quote, type Report } from "../finding";
import { type PlainWord } from "../plainWord";
import { type Reading } from "../reader";
import { HOST_SCHEMA } from "../schema";

/** Keys whose values, or the entries of whose lists, are names of hosts. */
const NAME_KEYS: ReadonlySet<string> = new Set(
  `p2p_voters priority_hosts excluded_hosts exclude_hosts excluded_nodes preferred_leader coordinator
   raft_members coordinator_nodes ssh_jump relay_primary relay_secondary relay_tertiary
   relay_quaternary`.split(/\s+/),
);
const FOREIGN_TEXT_KEYS = ["region", "storage_type", "external_storage_path", "ssh_proxy"];
const OWN_KEYS = Object.entries(HOST_SCHEMA).map(
  ([key, type]) => [key, (type.meta() as unknown as KeyDoc).type] as const,
);
const isTextType = (type: string) =>
  !type.startsWith("boolean") && type !== "price" && !type.startsWith("integer");
const TEXT_KEYS: ReadonlySet<string> = new Set([
  ...OWN_KEYS.filter(([, type]) => isTextType(type)).map(([key]) => key),
  ...FOREIGN_TEXT_KEYS,
]);
/** Keys that get no finding here, because other findings say what is wrong with their values. */
const CHECKED_KEYS: ReadonlySet<string> = new Set([
  "status",
  ...OWN_KEYS.filter(([, type]) => !isTextType(type)).map(([key]) => key),
]);

export function readingRules(readings: readonly Reading[]): Report[] {
  return readings.flatMap((reading): Report[] => {
    const { path, atKey, source, word } = reading;
    const isName = isHostName(reading);
    if (!isName && !isSurprise(reading)) return [];
    const loss = isName ? "; no node has that name" : "";
    return [
      {
        code: "daemon-reading",
        path,
        atKey,
        message: `the daemon reads ${source === "" ? "nothing" : quote(source).slice(1, -1)} as ${WORDS[word.kind]}${shownOf(word)}${loss}`,
        hint: `write ${quote(source)}, in quotes`,
      },
    ];
  });
}

const WORDS: Readonly<Record<PlainWord["kind"], string>> = {
  text: "a text",
  null: "no value",
  boolean: "the boolean",
  number: "the number",
  date: "a date",
  unreadable: "nothing",
};

function shownOf({ kind, text }: PlainWord): string {
  return kind === "boolean" || kind === "number" ? ` ${quote(text).slice(1, -1)}` : "";
}

function isHostName({ path, atKey }: Reading): boolean {
  if (atKey) return path.length === 2 && path[0] === "hosts";
  return NAME_KEYS.has(lastKey(path));
}

/**
 * Returns whether readers of the file disagree about a value. They agree about `64`, but not about `010`, `1:30`, `no`
 * for a region or a date.
 */
function isSurprise({ path, atKey, source, word }: Reading): boolean {
  const key = lastKey(path);
  if (!atKey && CHECKED_KEYS.has(key)) return false;
  if (!atKey && TEXT_KEYS.has(key)) return word.kind === "date" || word.text !== source;
  const isOtherNumber = word.kind === "number" && /^[-+]?0[0-7_]+$|:/.test(source);
  return isOtherNumber || (atKey && word.kind === "boolean");
}

function lastKey(path: Path): string {
  return String([...path].reverse().find((part) => typeof part === "string") ?? "");
}
