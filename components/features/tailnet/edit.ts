/** Edits HuJSON text without changing anything else: comments, order and spacing belong to the user. */

import { type Node, visit } from "jsonc-parser";
import { type FleetId } from "../../../hosts/plan/fleetId";

/**
 * Returns the mark that begins the comment above each policy entry of a fleet. Older versions do not recognize a mark
 * with a fleet ID, so they leave that entry alone.
 */
export const markFor = (fleetId: FleetId): string =>
  fleetId === undefined ? "p2p-fleet:" : `p2p-fleet[${fleetId}]:`;

/** Returns the fleets whose mark occurs anywhere in the text. */
export const fleetsNamedIn = (text: string): FleetId[] => [
  ...new Set([...text.matchAll(/p2p-fleet(?:\[([\w-]+)\])?:/g)].map(([, fleetId]) => fleetId)),
];

interface Token {
  readonly kind: "comment" | "comma";
  readonly start: number;
  readonly end: number;
}

let last: { readonly text: string; readonly tokens: readonly Token[] } | undefined;

/** Returns the comments and commas between two offsets. */
function tokensBetween(text: string, from: number, to: number): Token[] {
  // Cached, because this is called for every entry.
  if (last?.text !== text) last = { text, tokens: tokensOf(text) };
  const { tokens } = last;
  const begin = firstFrom(tokens, from);
  const end = firstFrom(tokens, to);
  return tokens.slice(begin, end);
}

/** Returns the index of the first token at or after an offset. The tokens must be sorted. */
function firstFrom(tokens: readonly Token[], offset: number): number {
  let [low, high] = [0, tokens.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((tokens[middle]?.start ?? Infinity) < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

function tokensOf(text: string): Token[] {
  const tokens: Token[] = [];
  const add = (kind: Token["kind"], start: number, length: number): void => {
    tokens.push({ kind, start, end: start + length });
  };
  visit(
    text,
    {
      onComment: (offset, length) => add("comment", offset, length),
      onSeparator: (character, offset, length) => {
        if (character === ",") add("comma", offset, length);
      },
    },
    { allowTrailingComma: true },
  );
  return tokens;
}

function endOf(node: Node): number {
  return node.offset + node.length;
}

/** Returns the comment directly before an entry of a list, on its own line or after the list's start. */
function commentBefore(text: string, list: Node, index: number): Token | undefined {
  const entries = list.children ?? [];
  const entry = entries[index];
  if (!entry) return undefined;
  const previous = entries[index - 1];
  const from = previous ? endOf(previous) : list.offset + 1;
  const comment = tokensBetween(text, from, entry.offset).at(-1);
  if (comment?.kind !== "comment") return undefined;
  // A comment on the previous entry's line belongs to that entry.
  return previous && !text.slice(from, comment.start).includes("\n") ? undefined : comment;
}

/** Returns the reason that follows the fleet's mark on an entry; undefined if it has none. */
export function markOf(
  text: string,
  list: Node,
  index: number,
  fleetId: FleetId,
): string | undefined {
  const comment = commentBefore(text, list, index);
  const words =
    comment &&
    text
      .slice(comment.start + 2, comment.end)
      .replace(/\*\/$/, "")
      .trim();
  const mark = markFor(fleetId);
  return words?.startsWith(mark) ? words.slice(mark.length).trim() : undefined;
}

export function isMarked(text: string, list: Node, index: number, fleetId: FleetId): boolean {
  return markOf(text, list, index, fleetId) !== undefined;
}

/** Moves an entry's mark to the next entry. */
export function moveMark(text: string, list: Node, index: number): string {
  const comment = commentBefore(text, list, index);
  const next = list.children?.[index + 1];
  if (!comment || !next) return text;
  const mark = text.slice(comment.start, comment.end);
  const indent = indentOf(text, next.offset);
  const moved = `${text.slice(0, next.offset)}${mark}${eolOf(text)}${indent}${text.slice(next.offset)}`;
  return cut(moved, comment.start, comment.end);
}

function eolOf(text: string): string {
  return text.includes("\r\n") ? "\r\n" : "\n";
}

/** Removes a marked entry with its mark and comma. Other comments around it stay. */
export function removeEntry(text: string, list: Node, index: number, fleetId: FleetId): string {
  const entry = list.children?.[index];
  if (!entry) return text;
  const next = list.children?.[index + 1];
  const after = tokensBetween(text, endOf(entry), next?.offset ?? endOf(list) - 1);
  const comma = after.find(({ kind }) => kind === "comma");
  const comment = isMarked(text, list, index, fleetId)
    ? commentBefore(text, list, index)
    : undefined;
  const ranges = [
    ...(comma ? [[comma.start, comma.end] as const] : []),
    [entry.offset, endOf(entry)] as const,
    ...(comment ? [[comment.start, comment.end] as const] : []),
  ];
  return ranges.reduce((result, [start, end]) => cut(result, start, end), text);
}

/**
 * Puts other entries in the place of one.
 * @param items texts without a trailing comma
 */
export function replaceEntry(text: string, entry: Node, items: readonly string[]): string {
  const lines = items.join(",\n").replaceAll("\n", eolOf(text) + indentOf(text, entry.offset));
  return text.slice(0, entry.offset) + lines + text.slice(endOf(entry));
}

/** Removes a range, and its line if nothing else is left on it. */
function cut(text: string, start: number, end: number): string {
  const rest = text.slice(0, start) + text.slice(end);
  const lineStart = rest.lastIndexOf("\n", start - 1) + 1;
  const newline = rest.indexOf("\n", start);
  const lineEnd = newline === -1 ? rest.length : newline;
  const isEmpty = rest.slice(lineStart, lineEnd).trim() === "";
  if (!isEmpty || lineStart === 0 || newline === -1) return rest;
  return rest.slice(0, lineStart) + rest.slice(newline + 1);
}

/**
 * Adds lines at the end of a list or an object.
 * @param items texts without a trailing comma
 */
export function append(text: string, container: Node, items: readonly string[]): string {
  if (items.length === 0) return text;
  const latest = container.children?.at(-1);
  const close = endOf(container) - 1;
  const inside = latest ? endOf(latest) : container.offset + 1;
  const tokens = tokensBetween(text, inside, close);
  const needsComma = latest !== undefined && !tokens.some(({ kind }) => kind === "comma");
  const end = Math.max(inside, tokens.at(-1)?.end ?? inside);
  const outer = indentOf(text, container.offset);
  const inner = `${outer}  `;
  const eol = eolOf(text);
  const block = items
    .map(
      (item) =>
        `${item
          .split("\n")
          .map((line) => `${inner}${line}`)
          .join(eol)},`,
    )
    .join(eol);
  return [
    text.slice(0, inside),
    needsComma ? "," : "",
    text.slice(inside, end),
    `${eol}${block}${eol}${outer}`,
    text.slice(close),
  ].join("");
}

/** Returns the indentation of the line that contains an offset. */
function indentOf(text: string, offset: number): string {
  const start = text.lastIndexOf("\n", offset - 1) + 1;
  return /^[ \t]*/.exec(text.slice(start))?.[0] ?? "";
}

/** Returns JSON on one line with a blank after commas and colons, as in hand-written policies. */
export function inlineJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(inlineJson).join(", ")}]`;
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  const entries = Object.entries(value).map(
    ([key, item]) => `${JSON.stringify(key)}: ${inlineJson(item)}`,
  );
  return `{${entries.join(", ")}}`;
}
