/** Adds, changes or removes one key of a mapping in the inventory's text, in the style of the lines around it. */

import { isDeepStrictEqual } from "node:util";
import { isAlias, isMap, isScalar, type Pair, type Scalar } from "yaml";
import { yamlScalar } from "../../../hosts/yamlText";
import { applyChanges, type TextEdit, eolAt, eolOf, withValue } from "./change";
import { type Mapping, pairOf, rangeOf, readInventoryText, startOf } from "./inventoryText";

/** A key of hosts, such as `tailscale_ip`. */
export interface HostField {
  readonly name: string;
  /** The new line is inserted below the last of these keys. */
  readonly neighbours: readonly string[];
  /**
   * If true, hosts that would inherit a new value through an anchor get their own line. If false, the change is
   * refused.
   */
  readonly shields: boolean;
  /** Keeps the quotes of the old value. @default false */
  readonly keepsQuotes?: boolean;
}

/** Sets a key at the top level or in a section, and returns undefined if anything else would change too. */
export function setKey(
  text: string,
  section: string | undefined,
  key: string,
  value: string,
): string | undefined {
  const file = readInventoryText(text);
  if (!file) return undefined;
  const root = file.document.contents;
  const map = section === undefined ? root : pairOf(root, section)?.value;
  const change = isMap(map) ? changeIn(text, map as Mapping, key, value) : undefined;
  if (!change) return undefined;
  const edited = applyChanges(text, [change]);
  const expected = withValue(file.values, section === undefined ? [key] : [section, key], value);
  return isDeepStrictEqual(readInventoryText(edited)?.values, expected) ? edited : undefined;
}

function changeIn(text: string, map: Mapping, key: string, value: string): TextEdit | undefined {
  const field = { name: key, neighbours: [], shields: false, keepsQuotes: true };
  // YAML readers would take some names for a number, a date or a boolean.
  const needsQuotes = /^(\d|(true|false|yes|no|on|off|null)$)/i.test(value);
  const old = pairOf(map, key);
  const change = old
    ? (isScalar(old.value) || isAlias(old.value)) && replacement(text, old, map, field, value)
    : (insertion(text, map, field, value) ?? topLevelLine(text, map, key, value));
  if (!change) return undefined;
  const isBare = change.text.trimEnd().endsWith(value);
  if (!needsQuotes || !isBare) return change;
  const at = change.text.lastIndexOf(value);
  const quoted = `${change.text.slice(0, at)}"${value}"${change.text.slice(at + value.length)}`;
  return { ...change, text: quoted };
}

/** Inserts a line before the first key and the comments that belong to it, but below a file's opening comment. */
function topLevelLine(text: string, map: Mapping, key: string, value: string): TextEdit {
  const start = startOf(map.items[0]?.key);
  const attached = /(?<=\n\r?\n)(#[^\n]*\n)+$/.exec(text.slice(0, start))?.[0] ?? "";
  const at = start - attached.length;
  return { from: at, to: at, text: `${key}: ${written(value, map)}${eolOf(text)}` };
}

/** Returns whether a mapping is written as JSON, which is valid YAML, and has to stay JSON. */
export function isJson({ flow, items: [first] }: Mapping): boolean {
  return flow === true && isScalar(first?.key) && first.key.type === "QUOTE_DOUBLE";
}

/** Matches the values that callers mean as a number or a boolean. */
const LITERAL = /^((0|[1-9]\d*)(\.\d+)?|true|false)$/;

/**
 * Returns a value in the notation of its mapping, with quotes where they are needed.
 * @param quotes the type of the old scalar, whose quotes are kept
 */
export function written(value: string, entry: Mapping, quotes?: Scalar["type"]): string {
  if (value === "null") return value;
  if (isJson(entry))
    return /^([1-9]\d{0,14}|true|false)$/.test(value) ? value : JSON.stringify(value);
  if (quotes === "QUOTE_SINGLE") return `'${value.replaceAll("'", "''")}'`;
  if (quotes === "QUOTE_DOUBLE") return JSON.stringify(value);
  return LITERAL.test(value) ? value : yamlScalar(value);
}

export function replacement(
  text: string,
  { key, value }: Pair<unknown, unknown>,
  entry: Mapping,
  { keepsQuotes }: HostField,
  wanted: string,
): TextEdit | undefined {
  const range = rangeOf(value);
  if (!range) return undefined;
  const after = written(wanted, entry, keepsQuotes && isScalar(value) ? value.type : undefined);
  if (range[0] < range[1]) return { from: range[0], to: range[1], text: after };
  // The key has no value, and the parser may report its position after a comment.
  const colon = text.indexOf(":", rangeOf(key)?.[1] ?? range[0]);
  return { from: colon + 1, to: colon + 1, text: ` ${after}` };
}

/**
 * Removes a key's whole line if nothing else is on it. With a comment on the line, or in a flow mapping, the value
 * becomes `null` instead.
 */
export function removal(
  text: string,
  pair: Pair<unknown, unknown>,
  entry: Mapping,
): TextEdit | undefined {
  const range = rangeOf(pair.value);
  if (!range) return undefined;
  const start = startOf(pair.key);
  const lineStart = text.lastIndexOf("\n", start - 1) + 1;
  const newline = text.indexOf("\n", range[1]);
  const isAlone =
    entry.flow !== true &&
    text.slice(lineStart, start).trim() === "" &&
    newline >= 0 &&
    text.slice(range[1], newline).trim() === "" &&
    entry.items.length > 1 &&
    // Without its own value it would inherit the merged one.
    !pairOf(entry, "<<");
  return isAlone
    ? { from: lineStart, to: newline + 1, text: "" }
    : { from: range[0], to: range[1], text: "null" };
}

export function insertion(
  text: string,
  entry: Mapping,
  { name, neighbours }: HostField,
  value: string,
): TextEdit | undefined {
  const pairs = neighbours.flatMap((neighbour) => pairOf(entry, neighbour) ?? []);
  const last = pairs.sort((a, b) => startOf(a.key) - startOf(b.key)).at(-1);
  const [first] = entry.items;
  if (!first) return undefined;
  if (entry.flow) {
    const end = rangeOf((last ?? first).value)?.[1];
    if (end === undefined) return undefined;
    const label = isJson(entry) ? JSON.stringify(name) : name;
    // On its own line if its neighbour is.
    const indent = indentOf(text, last ?? first);
    const gap = indent === undefined ? " " : `${eolAt(text, text.indexOf("\n", end))}${indent}`;
    return { from: end, to: end, text: `,${gap}${label}: ${written(value, entry)}` };
  }
  const line = `${name}: ${written(value, entry)}`;
  return last ? lineBelow(text, last, line) : lineAbove(text, first, line);
}

function lineBelow(text: string, pair: Pair<unknown, unknown>, line: string): TextEdit | undefined {
  const indent = indentOf(text, pair);
  const end = rangeOf(pair.value)?.[1] ?? rangeOf(pair.key)?.[1];
  if (indent === undefined || end === undefined) return undefined;
  // The range of a block ends after its line break.
  const newline = text[end - 1] === "\n" ? end - 1 : text.indexOf("\n", end);
  if (newline < 0) {
    return { from: text.length, to: text.length, text: `${eolOf(text)}${indent}${line}` };
  }
  const eol = eolAt(text, newline);
  return { from: newline + 1, to: newline + 1, text: `${indent}${line}${eol}` };
}

function lineAbove(text: string, pair: Pair<unknown, unknown>, line: string): TextEdit | undefined {
  const indent = indentOf(text, pair);
  if (indent === undefined) return undefined;
  const at = startOf(pair.key) - indent.length;
  const eol = eolAt(text, at - 1);
  return { from: at, to: at, text: `${indent}${line}${eol}` };
}

/** Returns the indentation of a key, or undefined if it does not start its line. */
export function indentOf(text: string, pair: Pair<unknown, unknown>): string | undefined {
  const at = startOf(pair.key);
  const indent = text.slice(text.lastIndexOf("\n", at - 1) + 1, at);
  return /^ +$/.test(indent) ? indent : undefined;
}
