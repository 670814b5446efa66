/** Parses the YAML text into plain values, and keeps their positions in the file. */

import {
  Composer,
  type Document,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Pair,
  Parser,
  type YAMLMap,
  YAMLParseError,
} from "yaml";
import { type Path, quote } from "./finding";
import { boundedTokens, MAX_BYTES, TooComplex } from "./limits";
import {
  isBlockCollection,
  keyText,
  Reader,
  type Reading,
  startOf,
  type TextReport,
} from "./reader";
import { explainErrors, findTab, oneLine } from "./syntaxErrors";

const MAX_WARNINGS = 100;
/** Mappings up to this size are searched linearly; an index would cost more than it saves. */
const MAX_LINEAR_SEARCH = 40;

/** Characters that PyYAML refuses as unprintable. */
const CONTROL = /[^\t\n\r\u0020-\u007e\u0085\u00a0-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u;

type AnyPair = Pair<unknown, unknown>;

export interface InventoryDocument {
  readonly root: unknown;
  /** Lists where `true` or `false` is written in quotes. */
  readonly quotedBooleans: readonly Path[];
  /** Lists the unquoted keys and values that the daemon does not read as strings. */
  readonly readings: readonly Reading[];
  /** Returns the offset of the value at the path, or of its nearest parent that is in the text. */
  offsetOf(path: Path, atKey: boolean): number;
}

export interface ParsedText {
  /** Is undefined if the text cannot be used at all. In that case `reports` has an error. */
  readonly document: InventoryDocument | undefined;
  readonly reports: readonly TextReport[];
  lineAndColumn(offset: number): { line: number; column: number };
}

/**
 * Parses the inventory as the daemon's parser, PyYAML, does: as YAML 1.1 with merge keys, an optional byte order mark
 * and any line endings. Whatever PyYAML rejects is an error here too. Errors are returned, never thrown.
 */
export function parseInventory(text: string): ParsedText {
  if (last?.text !== text) last = { text, parsed: parseAnew(text) };
  return last.parsed;
}

/** A command plans the same text several times, with other options. */
let last: { readonly text: string; readonly parsed: ParsedText } | undefined;

function parseAnew(text: string): ParsedText {
  if (Buffer.byteLength(text) > MAX_BYTES) {
    const message = `the file has more than ${MAX_BYTES} bytes`;
    return located(refused({ code: "file-too-large", offset: 0, message }), new LineCounter());
  }
  const clean = normalizeLineBreaks(text.startsWith("\ufeff") ? text.slice(1) : text);
  const control = findControlCharacter(clean);
  if (control) return located(refused(control), countLines(clean));
  const lines = new LineCounter();
  let parsed: Document.Parsed;
  try {
    parsed = withoutStackTraces(() => parseDocument(clean, lines));
  } catch (error) {
    return located(refused(whyUnparsed(error)), countLines(clean));
  }
  return located(readDocument(parsed, clean), lines);
}

type Contents = Omit<ParsedText, "lineAndColumn">;

const refused = (report: TextReport): Contents => ({ document: undefined, reports: [report] });

function located(contents: Contents, lines: LineCounter): ParsedText {
  const lineAndColumn = (offset: number): { line: number; column: number } => {
    const { line, col } = lines.linePos(offset);
    return { line: Math.max(1, line), column: Math.max(1, col) };
  };
  return { ...contents, lineAndColumn };
}

function findControlCharacter(text: string): TextReport | undefined {
  const control = CONTROL.exec(text);
  if (!control) return undefined;
  return {
    code: "yaml-syntax",
    offset: control.index,
    message: `a control character (${quote(control[0])}) is here, and the daemon cannot read a file with one`,
    hint: 'delete it, or write it as an escape in double quotes, such as "\\u0007"',
  };
}

function whyUnparsed(error: unknown): TextReport {
  if (error instanceof TooComplex)
    return { code: "file-too-complex", offset: error.offset, message: error.message };
  const message = oneLine(error instanceof Error ? error.message : String(error));
  return { code: "yaml-syntax", offset: 0, message: `not readable as YAML: ${message}` };
}

/** Turns the parser's tree into values, unless it has an error. */
function readDocument(parsed: Document.Parsed, text: string): Contents {
  const tooDeep = parsed.errors.find(({ message }) => STACK_OVERFLOW.test(message));
  if (tooDeep) {
    const message = "nested or repeated too deeply to be read";
    return refused({ code: "file-too-complex", offset: tooDeep.pos[0], message });
  }
  const warnings = warningsOf(parsed);
  const tab = findTab(text);
  if (parsed.errors.length > 0 || tab) {
    const errors = parsed.errors.filter(({ pos }) => !tab || pos[0] < tab.offset);
    const explained = errors.length > 0 ? explainErrors(text, errors) : [];
    return { document: undefined, reports: [...warnings, ...explained, ...(tab ? [tab] : [])] };
  }
  const reader = new Reader();
  try {
    const root = reader.read(parsed.contents);
    const { quotedBooleans, readings, reports } = reader;
    if (reports.length > 0) return { document: undefined, reports: [...warnings, ...reports] };
    const offsetOf = createOffsetLookup(parsed.contents);
    return { document: { root, quotedBooleans, readings, offsetOf }, reports: warnings };
  } catch (error) {
    if (!(error instanceof TooComplex)) throw error;
    return refused(whyUnparsed(error));
  }
}

function warningsOf({ warnings }: Document.Parsed): TextReport[] {
  return warnings
    .filter(({ code }) => code !== "TAG_RESOLVE_FAILED")
    .slice(0, MAX_WARNINGS)
    .map(({ pos, message }) => ({
      code: "yaml-warning",
      offset: pos[0],
      message: oneLine(message),
    }));
}

/** Works like `parseDocument` of the `yaml` library, but enforces the limits of limits.ts while it parses. */
function parseDocument(text: string, lineCounter: LineCounter): Document.Parsed {
  const parser = new Parser(lineCounter.addNewLine);
  const composer = new Composer({
    prettyErrors: false,
    // plainWord.ts interprets words without quotes.
    schema: "failsafe",
    resolveKnownTags: false,
    // Duplicates are found here with a Set, because the library compares every key with every other.
    uniqueKeys: false,
  });
  function* parse() {
    lineCounter.addNewLine(0);
    for (const token of boundedTokens(text)) yield* parser.next(token);
    yield* parser.end();
  }
  const documents = composer.compose(parse(), true, text.length);
  const document = documents.next().value as Document.Parsed;
  const second = documents.next();
  if (second.done !== true) {
    const [from, to] = second.value.range;
    const message = "Source contains multiple documents";
    document.errors.push(new YAMLParseError([from, to], "MULTIPLE_DOCS", message));
  }
  return document;
}

/** Replaces line breaks that only PyYAML knows with line feeds, so that every offset stays the same. */
function normalizeLineBreaks(text: string): string {
  return /\r(?!\n)|[\u0085\u2028\u2029]/.test(text)
    ? text.replace(/\r(?!\n)|[\u0085\u2028\u2029]/g, "\n")
    : text;
}

/** Matches the message of V8's stack overflow, which occurs at varying depths. */
const STACK_OVERFLOW = /maximum call stack/i;

/**
 * Runs `parse` without stack traces. A text with an error in every line creates an Error object for each, and the trace
 * is most of their cost.
 */
function withoutStackTraces<T>(parse: () => T): T {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = 0;
  try {
    return parse();
  } finally {
    Error.stackTraceLimit = limit;
  }
}

function countLines(text: string): LineCounter {
  const lineCounter = new LineCounter();
  lineCounter.addNewLine(0);
  for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1))
    lineCounter.addNewLine(at + 1);
  return lineCounter;
}

/** Finds offsets by path. A large mapping's index is created when a finding first needs it. */
function createOffsetLookup(root: unknown): InventoryDocument["offsetOf"] {
  const indices = new WeakMap<object, Map<string, AnyPair>>();
  const pairOf = (map: YAMLMap<unknown, unknown>, key: string): AnyPair | undefined => {
    if (map.items.length <= MAX_LINEAR_SEARCH)
      return map.items.find((pair) => keyText(pair) === key);
    let index = indices.get(map);
    if (!index) {
      index = new Map(map.items.map((pair) => [keyText(pair), pair]));
      indices.set(map, index);
    }
    return index.get(key);
  };
  return (path, atKey) => {
    let node = root;
    let offset = startOf(root);
    for (const [position, segment] of path.entries()) {
      if (isMap(node)) {
        const pair = pairOf(node as YAMLMap<unknown, unknown>, String(segment));
        if (!pair) return offset;
        const isLast = position === path.length - 1;
        const empty = !isScalar(pair.value) && !isMap(pair.value) && !isSeq(pair.value);
        // A mapping's value starts on the line after its key, and an empty value has no position, so the key's position
        // is used.
        offset =
          (isLast && atKey) || empty || isBlank(pair.value) || isBlockCollection(pair.value)
            ? startOf(pair.key)
            : startOf(pair.value);
        node = pair.value;
      } else if (isSeq(node) && typeof segment === "number" && node.items[segment] !== undefined) {
        node = node.items[segment];
        offset = startOf(node);
      } else return offset;
    }
    return offset;
  };
}

function isBlank(node: unknown): boolean {
  return isScalar(node) && node.value === null && (node.source ?? "") === "";
}
