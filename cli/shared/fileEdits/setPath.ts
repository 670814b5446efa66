/** Sets a nested value in a stack's settings file, written as Pulumi reads it, and leaves all other text alone. */

import { isCollection, isMap, isPair, isScalar, type Pair, parseDocument } from "yaml";
import { toYaml, yamlScalar } from "../../../hosts/yamlText";
import { eolOf } from "./change";
import { type Mapping, pairOf, rangeOf, startOf } from "./inventoryText";

const block = (value: unknown, indent: number): string[] =>
  toYaml(value)
    .trimEnd()
    .split("\n")
    .map((line) => " ".repeat(indent) + line);

const flow = (value: unknown): string =>
  toYaml(value, { collectionStyle: "flow" })
    .trim()
    .replace(/\s*\n\s*/g, " ");

const nest = (path: readonly string[], value: unknown): unknown =>
  path.reduceRight((inner, key) => ({ [key]: inner }), value);

/**
 * Sets the value, and creates the mappings on the path, also in place of a scalar. The caller has to check the result,
 * because an anchor or a tag can give it another meaning.
 */
export function setPath(text: string, path: readonly string[], value: string | boolean): string {
  const { contents } = parseDocument(text);
  if (!isMap(contents)) return insertLines(text, text.length, block(nest(path, value), 0));
  let map = contents as Mapping;
  for (const [depth, key] of path.entries()) {
    const pair = pairOf(map, key);
    if (!pair) return addPair(text, map, nest(path.slice(depth), value));
    const rest = path.slice(depth + 1);
    if (rest.length === 0 || !isMap(pair.value) || pair.value.items.length === 0)
      return replaceValue(text, map, pair, nest(rest, value));
    map = pair.value;
  }
  return text;
}

function addPair(text: string, map: Mapping, pair: unknown): string {
  if (!map.flow) return insertLines(text, endOf(map), block(pair, indentOf(text, map)));
  const end = map.items.length === 0 ? startOf(map) + 1 : endOf(map.items.at(-1));
  const comma = map.items.length === 0 ? "" : ", ";
  return text.slice(0, end) + comma + flow(pair).slice(1, -1).trim() + text.slice(end);
}

function replaceValue(text: string, map: Mapping, pair: Pair, value: unknown): string {
  const colon = text.indexOf(":", endOf(pair.key)) + 1;
  const isEmpty = endOf(pair) < colon;
  const start = isEmpty ? colon : startOf(pair.value);
  // A block scalar includes its last line break.
  const end = isEmpty ? colon : text.slice(0, endOf(pair.value)).trimEnd().length;
  const written = map.flow && typeof value === "string" ? yamlScalar(value) : flow(value);
  if (map.flow || typeof value !== "object")
    return text.slice(0, start) + (isEmpty ? " " : "") + written + text.slice(end);
  const before = text.slice(0, start).replace(/ +$/, "");
  return insertLines(
    before + text.slice(end),
    before.length,
    block(value, indentOf(text, map) + 2),
  );
}

/** Returns the offset at which a node's own text ends, without the comments after it. */
function endOf(node: unknown): number {
  if (isPair(node)) {
    const isEmpty = node.value === null || (isScalar(node.value) && node.value.source === "");
    const isQuoted = isScalar(node.value) && node.value.type !== "PLAIN";
    return endOf(isEmpty && !isQuoted ? node.key : node.value);
  }
  return isCollection(node) && !node.flow ? endOf(node.items.at(-1)) : (rangeOf(node)?.[1] ?? 0);
}

function indentOf(text: string, map: Mapping): number {
  const start = startOf(map.items[0]?.key);
  return text.slice(text.lastIndexOf("\n", start) + 1, start).replace("\ufeff", "").length;
}

/** Inserts lines below the line that has the character before `offset`. */
function insertLines(text: string, offset: number, lines: readonly string[]): string {
  const newline = eolOf(text);
  const added = lines.map((line) => line + newline).join("");
  const end = text.indexOf("\n", Math.max(0, offset - 1));
  if (end < 0) return text + (text === "" ? "" : newline) + added;
  return text.slice(0, end + 1) + added + text.slice(end + 1);
}
