/** Parses HuJSON (JSON with comments and trailing commas), the format of a tailnet's policy file. */

import { createHash } from "node:crypto";
import {
  getNodeValue,
  type Node,
  parse,
  type ParseError,
  parseTree,
  printParseErrorCode,
  visit,
} from "jsonc-parser";

/** Thrown for an invalid policy text; the message has line and column. */
export class PolicyTextError extends Error {}

/**
 * Parses a policy into a syntax tree.
 * @param name of the text in messages: a path, or "the tailnet's policy"
 */
export function parseHujson(text: string, name: string): Node {
  if (text.trim() === "")
    throw new PolicyTextError(`${name} is empty; a policy without rules is {"grants": []}`);
  const errors: ParseError[] = [];
  const root = parseTree(text, errors, { allowTrailingComma: true });
  const [error] = errors;
  if (error) {
    const place = placeOf(text, error.offset, name);
    throw new PolicyTextError(`${place}: ${printParseErrorCode(error.error)}`);
  }
  if (root?.type !== "object") throw new PolicyTextError(`${name}: expected an object`);
  rejectDuplicates(text, root, name, "the section ", sectionName);
  return root;
}

/** @throws PolicyTextError for a duplicate key in an object */
export function rejectDuplicates(
  text: string,
  { children = [] }: Node,
  name: string,
  what = "",
  meaning = (key: string): string => key,
): void {
  const seen = new Set<string>();
  for (const { children: pair } of children) {
    const key = pair?.[0];
    const meant = meaning(String(key?.value));
    if (seen.has(meant))
      throw new PolicyTextError(
        `${placeOf(text, key?.offset ?? 0, name)}: ${what}${String(key?.value)} is repeated`,
      );
    seen.add(meant);
  }
}

const SECTIONS = [
  "acls",
  "grants",
  "groups",
  "hosts",
  "ipsets",
  "nodeAttrs",
  "ssh",
  "sshTests",
  "tagOwners",
  "tests",
];

/** Normalizes a section's name. Like Tailscale, it accepts the older spellings `ACLs` and `TagOwners`. */
function sectionName(key: string): string {
  const lower = key.toLowerCase();
  return SECTIONS.find((one) => one.toLowerCase() === lower) ?? key;
}

/**
 * Returns a policy's sections with normalized names.
 * @throws PolicyTextError when it is invalid
 */
export function readPolicy(text: string, name: string): Record<string, unknown> {
  return sectionsOf(jsonValueOf(parseHujson(text, name)));
}

/** Returns a policy's sections like `readPolicy`, but ignores syntax errors. */
export function readLeniently(text: string): Record<string, unknown> {
  return sectionsOf(parse(text, undefined, { allowTrailingComma: true }));
}

function sectionsOf(policy: unknown): Record<string, unknown> {
  const entries = Object.entries((policy ?? {}) as Record<string, unknown>);
  return Object.fromEntries(entries.map(([key, value]) => [sectionName(key), value]));
}

/** Formats an offset for messages, as in `base.hujson:3:5`. */
export function placeOf(text: string, offset: number, name: string): string {
  const { line, column } = position(text, offset);
  return `${name}:${line}:${column}`;
}

/** Returns the line and column of an offset, counted from 1. */
export function position(text: string, offset: number): { line: number; column: number } {
  const before = text.slice(0, offset).split("\n");
  return { line: before.length, column: (before.at(-1)?.length ?? 0) + 1 };
}

/**
 * Returns a section of the policy; undefined if it does not exist.
 * @throws PolicyTextError when it has another type
 */
export function section(
  root: Node,
  key: string,
  type: "array" | "object",
  name: string,
): Node | undefined {
  const pair = root.children?.find(
    ({ children }) => sectionName(String(children?.[0]?.value)) === key,
  );
  const node = pair?.children?.[1];
  if (node && node.type !== type)
    throw new PolicyTextError(`${name}: the section ${key} is not an ${type}`);
  return node;
}

export function jsonValueOf(node: Node): unknown {
  return getNodeValue(node) as unknown;
}

/** Returns a value's normalized text: keys are sorted, and lists of strings too, because in a policy they are sets. */
export function canonical(value: unknown): string {
  return JSON.stringify(sorted(value));
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) {
    const items = value.map(sorted);
    return items.every((item) => typeof item === "string") ? items.toSorted() : items;
  }
  if (value === null || typeof value !== "object") return value;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, sorted(item)]));
}

/** Returns a digest that does not change when the text is only reformatted. Comments count, trailing commas do not. */
export function formatDigest(text: string): string {
  const tokens: string[] = [];
  const add = (offset: number, length: number): void => {
    tokens.push(
      text
        .slice(offset, offset + length)
        .replace(/\s+/g, " ")
        .trim(),
    );
  };
  const close = (offset: number, length: number): void => {
    if (tokens.at(-1) === ",") tokens.pop();
    add(offset, length);
  };
  visit(
    text,
    {
      onObjectBegin: add,
      onArrayBegin: add,
      onObjectEnd: close,
      onArrayEnd: close,
      onComment: add,
      onObjectProperty: (_, offset, length) => add(offset, length),
      onLiteralValue: (_, offset, length) => add(offset, length),
      onSeparator: (_, offset, length) => add(offset, length),
    },
    { allowTrailingComma: true },
  );
  return createHash("sha256").update(tokens.join("\n")).digest("hex").slice(0, 16);
}
