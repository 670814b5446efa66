/** Explains YAML syntax errors, and says what to write instead. */

import { Lexer, type YAMLParseError } from "yaml";
import {
  type SyntaxHint,
  bracketMistake,
  dashMistake,
  indentOf,
  isContent,
  openBracket,
} from "./bracketErrors";
import { escapeControls, quote } from "./finding";
import { invisibleCause, invisibleIn } from "./invisibleCharacters";
import { type TextReport } from "./reader";

const KEY = String.raw`\w[\w.-]*`;
const MAX_SHOWN = 60;

/** Parser errors about a line that is not a key with a value. */
const OF_ONE_LINE: ReadonlySet<string> = new Set(["MULTILINE_IMPLICIT_KEY", "MISSING_CHAR"]);

/** The advice for errors whose parser message only describes the grammar. */
const UNKNOWN_SLIP: SyntaxHint = {
  message: "from here on the text is not valid YAML",
  hint: 'write "key: value" on a line of its own, and any other text in quotes',
};

/**
 * Explains the error at which the parser stopped. Further errors mostly follow from the first one, so they are only reported
 * if their own line shows a mistake.
 * @param errors at least one
 */
export function explainErrors(text: string, errors: readonly YAMLParseError[]): TextReport[] {
  const starts = lineStarts(text);
  const lines = text.split("\n").map((line) => line.replace(/\r$/, ""));
  const whole = wholeFileSlip(lines);
  if (whole) return [toReport(whole, starts, 0, 0)];
  const reports = new Map<number, TextReport>();
  const seen = new Set<number>();
  for (const error of errors.toSorted((a, b) => a.pos[0] - b.pos[0])) {
    const at = lineAt(starts, error.pos[0]);
    // One long line can have hundreds of thousands of errors.
    if (seen.has(at) || (reports.size > 0 && !OF_ONE_LINE.has(error.code))) continue;
    seen.add(at);
    const cause = reports.size === 0 ? invisibleCause(lines, at) : invisibleIn(lines[at] ?? "");
    const certain = cause ?? lineMistake(lines[at] ?? "");
    if (reports.size > 0 && !certain) continue;
    const advice = certain ?? contextMistake(lines, at, error) ?? UNKNOWN_SLIP;
    const report = toReport(advice, starts, at, error.pos[0]);
    if (!reports.has(report.offset)) reports.set(report.offset, report);
  }
  return [...reports.values()];
}

/** Reports the first tab outside quotes, comments and block texts, because the daemon does not accept one there. */
export function findTab(text: string): TextReport | undefined {
  if (!text.includes("\t")) return undefined;
  let offset = 0;
  let isBlockText = false;
  let isScalar = false;
  for (const token of new Lexer().lex(text)) {
    if (token === "\u001f") {
      isScalar = true;
      continue;
    }
    if (token === "\u0002" || token === "\u0018") continue;
    const isPlain = isScalar && !isBlockText;
    const tab = isPlain || (!isScalar && /^[ \t]+$/.test(token)) ? token.indexOf("\t") : -1;
    if (tab >= 0) return tabReport(text, offset + tab);
    if (isScalar) isBlockText = false;
    else if (/^[|>]/.test(token)) isBlockText = true;
    isScalar = false;
    offset += token.length;
  }
  return undefined;
}

function tabReport(text: string, offset: number): TextReport {
  const lineStart = text.lastIndexOf("\n", offset) + 1;
  const isIndent = text.slice(lineStart, offset).trim() === "";
  return {
    code: "yaml-syntax",
    offset,
    message: isIndent
      ? "the line begins with a tab; only spaces can indent"
      : "there is a tab here, and the daemon accepts tabs only in quotes",
    hint: "replace every tab with spaces",
  };
}

/** Finds mistakes that affect the whole file, wherever the parser stopped. */
function wholeFileSlip(lines: readonly string[]): SyntaxHint | undefined {
  const fence = lines.findIndex((line) => /^\s*(```|~~~)/.test(line));
  if (fence >= 0)
    return {
      line: fence,
      message: "there is a Markdown code fence here",
      hint: "delete the lines that begin with ```",
    };
  const conflict = lines.findIndex((line) => /^(<{7}|={7}|>{7})( |$)/.test(line));
  if (conflict < 0) return undefined;
  return {
    line: conflict,
    message: "a merge conflict is not resolved",
    hint: "keep one of the two versions, and delete the lines with <<<<<<<, ======= and >>>>>>>",
  };
}

/** Finds mistakes that are visible in a single line. */
function lineMistake(line: string): SyntaxHint | undefined {
  const plain = line.replace(/(["']).*?\1/g, "");
  if (/^\s*(\/\/|\/\*|-- )|[\s}\],]\/\/ /.test(plain))
    return { message: "this is not a YAML comment", hint: "begin a comment with #" };
  if (/:\s+\{\{/.test(plain))
    return {
      message: "a template's {{ }} is not filled in",
      hint: "put the value here, or the whole text in quotes",
    };
  const glued = new RegExp(String.raw`^\s*(?:- )?(${KEY})[:\uFF1A=](?!//)(\S.*)$`).exec(line);
  if (glued) return { message: "there is no space after the colon", hint: write(glued) };
  const other = new RegExp(String.raw`^\s*(?:- )?(${KEY})\s*(?:=|\uFF1A)\s*(.*)$`).exec(line);
  if (other) return { message: "a colon and a space belong after the key", hint: write(other) };
  const bare = new RegExp(String.raw`^\s*(${KEY})\s*$`).exec(line);
  if (bare) return { message: "there is no colon after the name", hint: `write ${bare[1]}:` };
  const apart = new RegExp(String.raw`^\s*(${KEY}) +([^:]*)$`).exec(line);
  if (apart) return { message: "there is no colon after the key", hint: write(apart) };
  return undefined;
}

const write = ([, key, value]: RegExpExecArray): string =>
  `write ${shown(`${key}: ${value?.trim() ?? ""}`)}`;

/** Finds mistakes that only the surrounding lines or the parser's message reveal. */
function contextMistake(
  lines: readonly string[],
  at: number,
  error: YAMLParseError,
): SyntaxHint | undefined {
  const { code, message } = error;
  const line = lines[at] ?? "";
  const pair = new RegExp(String.raw`^\s*(?:- )?(${KEY}):\s+(\S.*)$`).exec(line.trimEnd());
  const inQuotes = pair
    ? `write ${shown(`${pair[1]}: ${quoted(pair[2] ?? "")}`)}`
    : "put the value in quotes";
  const certain = bracketMistake(lines, at, error) ?? dashMistake(lines, at);
  if (certain) return certain;
  switch (code as string) {
    case "MULTIPLE_DOCS":
      return {
        message: "a second document begins here (---); an inventory is a single document",
      };
    case "TAB_AS_INDENT":
      return {
        message: "the line begins with a tab; only spaces can indent",
        hint: "replace every tab with spaces",
      };
    case "BLOCK_AS_IMPLICIT_KEY":
    case "MULTILINE_IMPLICIT_KEY":
      if (/^[[{]/.test(pair?.[2] ?? "")) return openBracket(lines, at);
      if (pair && /:(\s|$)/.test(pair[2] ?? ""))
        return { message: "the value has a colon and a space in it", hint: inQuotes };
      return indentMistake(lines, at + 1);
    case "BAD_INDENT":
      return indentMistake(lines, at);
    case "BAD_SCALAR_START":
    case "BAD_ALIAS":
      return { message: `a value cannot begin with ${quote(pair?.[2]?.[0])}`, hint: inQuotes };
    case "BAD_DQ_ESCAPE":
      return {
        message: "this backslash in double quotes does not begin a valid escape",
        hint: "use single quotes, or write \\\\ for a backslash",
      };
    case "MISSING_CHAR":
      if (/^Comments/.test(message))
        return {
          message: "a comment begins here without a space before it",
          hint: "write a space before the #",
        };
      return /closing/.test(message) ? openQuote(lines) : undefined;
    case "UNEXPECTED_TOKEN":
      if (/at node end/.test(message) && /^[[{]/.test(pair?.[2] ?? ""))
        return { message: "there is more text after the closing bracket", hint: inQuotes };
      if (/scalar at node end/.test(message))
        return {
          message: "there is more text after the closing quote",
          hint: "put all of the value in quotes; a single quote inside single quotes is written twice",
        };
      if (pair && /^[>|-]/.test(pair[2] ?? ""))
        return { message: `a value cannot begin with ${quote(pair[2]?.[0])}`, hint: inQuotes };
      return undefined;
    default:
      return undefined;
  }
}

function indentMistake(lines: readonly string[], at: number): SyntaxHint | undefined {
  const line = lines.findIndex((text, index) => index >= at && isContent(text));
  const above = levelsAbove(lines, line);
  const own = indentOf(lines[line]);
  if (line < 0 || above[0] === undefined || own === above[0]) return undefined;
  const isBelowValue = own > above[0];
  return {
    line,
    message: `the line is indented by ${own} ${own === 1 ? "space" : "spaces"}, the lines above by ${above.join(", ")}`,
    hint: isBelowValue
      ? `indent it by ${above[0]}, or remove the value of the key above it`
      : "indent all keys of one mapping alike",
  };
}

/** Returns the indentations of the line above and its parents, deepest first. */
function levelsAbove(lines: readonly string[], line: number): number[] {
  const levels: number[] = [];
  for (let index = line - 1; index >= 0 && levels.at(-1) !== 0; index -= 1) {
    const indent = indentOf(lines[index]);
    if (isContent(lines[index] ?? "") && indent < (levels.at(-1) ?? Infinity)) levels.push(indent);
  }
  return levels;
}

function openQuote(lines: readonly string[]): SyntaxHint | undefined {
  const start = /^[^#]*?(?:^|[\s[{,])(["'])((?:(?!\1).)*)$/;
  const line = lines.findIndex((text) => start.test(text));
  if (line < 0) return undefined;
  const mark = start.exec(lines[line] ?? "")?.[1];
  return { line, message: `the quote ${mark} is not closed`, hint: `end the text with ${mark}` };
}

const quoted = (value: string): string =>
  value.includes('"') || value.includes("\\") ? `'${value.replace(/'/g, "''")}'` : `"${value}"`;

/** Shows a text of the file in a hint, as one printable line. */
function shown(text: string): string {
  return escapeControls(text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN - 1)}…` : text);
}

/** Shortens the parser's message to one printable line; it may quote text of the file. */
export function oneLine(message: string): string {
  const text = message.length > 200 ? `${message.slice(0, 199)}…` : message;
  return escapeControls(text.replace(/\s+/g, " ").trim());
}

function toReport(
  { message, hint, line }: SyntaxHint,
  starts: readonly number[],
  at: number,
  offset: number,
): TextReport {
  const place = line === undefined || line === at ? offset : (starts[line] ?? 0);
  return { code: "yaml-syntax", offset: place, message, ...(hint === undefined ? {} : { hint }) };
}

function lineStarts(text: string): number[] {
  const starts = [0];
  for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) starts.push(at + 1);
  return starts;
}

/** Returns the index of the line that holds the offset. */
function lineAt(starts: readonly number[], offset: number): number {
  let [low, high] = [0, starts.length - 1];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if ((starts[middle] ?? 0) <= offset) low = middle;
    else high = middle - 1;
  }
  return low;
}
