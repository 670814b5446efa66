/** Explains two kinds of YAML syntax error: wrong brackets or commas, and a list item among the keys of a mapping. */

import { type YAMLParseError } from "yaml";

/** Tells the user what is wrong, and how to correct it. */
export interface SyntaxHint {
  readonly message: string;
  readonly hint?: string;
  /** The line of the mistake, if it is not the one at which the parser stopped. */
  readonly line?: number;
}

/** Explains a parser error about brackets or commas. Returns undefined for any other error. */
export function bracketMistake(
  lines: readonly string[],
  lineIndex: number,
  { code, message }: YAMLParseError,
): SyntaxHint | undefined {
  if (/must end with a|closing flow/i.test(message)) return openBracket(lines, lineIndex);
  if (/^(Missing , |Block collections are not allowed within flow)/.test(message))
    return {
      message: "a comma is missing between two values in brackets",
      hint: "write a comma after each of them",
    };
  if (/^Unexpected , in/.test(message))
    return { message: "there is no value before this comma", hint: "delete the comma" };
  if (/flow-(seq|map)-end/.test(message))
    return { message: "this closing bracket has no opening one", hint: "delete it" };
  return (code as string) === "BAD_INDENT" && /^Flow/.test(message)
    ? openBracket(lines, lineIndex)
    : undefined;
}

/** Reports the nearest bracket that is left open on or above the line of the error. */
export function openBracket(lines: readonly string[], lineIndex: number): SyntaxHint | undefined {
  const count = (line: string, pattern: RegExp) => (line.match(pattern) ?? []).length;
  const line = lastLine(lines, lineIndex, (text) => count(text, /[[{]/g) > count(text, /[\]}]/g));
  if (line < 0) return undefined;
  const text = lines[line] ?? "";
  const bracket = text[Math.max(text.lastIndexOf("["), text.lastIndexOf("{"))];
  return { line, message: `the ${bracket} is not closed`, hint: `write ${closing(bracket)}` };
}

const closing = (bracket: string | undefined): string => (bracket === "{" ? "}" : "]");

/**
 * Explains a list item that stands among keys with values. (Below a key without a value, a list may have the key's
 * indentation.)
 */
export function dashMistake(lines: readonly string[], lineIndex: number): SyntaxHint | undefined {
  const isDash = (index: number): boolean => /^\s*-\s/.test(lines[index] ?? "");
  const parentOrSiblingOf = (index: number): number =>
    lastLine(
      lines,
      index - 1,
      (line) => isContent(line) && indentOf(line) <= indentOf(lines[index]),
    );
  const item = isDash(lineIndex) ? lineIndex : lastLine(lines, lineIndex - 1, isContent);
  if (item < 0 || !isDash(item)) return undefined;
  let owner = parentOrSiblingOf(item);
  while (owner >= 0 && isDash(owner) && indentOf(lines[owner]) === indentOf(lines[item]))
    owner = parentOrSiblingOf(owner);
  const isBesideKey =
    owner >= 0 &&
    indentOf(lines[owner]) === indentOf(lines[item]) &&
    !/:\s*(#.*)?$/.test(lines[owner] ?? "");
  const isAboveKey =
    owner < 0 && item !== lineIndex && indentOf(lines[item]) === indentOf(lines[lineIndex]);
  if (!isBesideKey && !isAboveKey) return undefined;
  return {
    line: item,
    message: "a list item is among keys",
    hint: "remove the dash, or put the key of the list above it",
  };
}

/** Returns the index of the last line up to `lineIndex` that passes the test, or -1. */
function lastLine(
  lines: readonly string[],
  lineIndex: number,
  test: (line: string) => boolean,
): number {
  for (let index = lineIndex; index >= 0; index -= 1) if (test(lines[index] ?? "")) return index;
  return -1;
}

/** Returns whether the line is neither blank nor a comment. */
export function isContent(line: string): boolean {
  return !/^\s*(#|$)/.test(line);
}

export const indentOf = (line: string | undefined): number =>
  /^ */.exec(line ?? "")?.[0].length ?? 0;
