/** Converts YAML nodes to plain values, and reports what the daemon's parser, PyYAML, would reject or misread. */

import { isAlias, isMap, isScalar, isSeq, type Pair, type Scalar, type YAMLMap } from "yaml";
import { type FindingCode } from "./codes";
import { type Path, quote } from "./finding";
import { TooComplex } from "./limits";
import { isMapping } from "./mapping";
import { type PlainWord, readPlainWord } from "./plainWord";

const MAX_VALUES = 1_000_000;
const MAX_DEPTH = 64;
/** The reports are capped, because a file full of mistakes would give thousands. */
const MAX_REPORTS = 100;

/** A problem at an offset of the text. */
export interface TextReport {
  readonly code: FindingCode;
  readonly offset: number;
  /** Lists the keys that lead to the value with the problem. */
  readonly path?: Path;
  readonly message: string;
  readonly hint?: string;
}

/** Records an unquoted key or value that the daemon reads as something other than a string, such as `no` or `010`. */
export interface Reading {
  readonly path: Path;
  readonly atKey: boolean;
  readonly source: string;
  readonly word: PlainWord;
}

/**
 * Holds an anchor's value, and counts the values nested in it. It is undefined while the anchor is still being read.
 */
type Anchored = { readonly value: unknown; readonly count: number } | undefined;

const TAG = "tag:yaml.org,2002:";
const COLLECTION_TAGS: ReadonlySet<string> = new Set(["!", `${TAG}map`, `${TAG}seq`]);
/** Maps each scalar tag to the kinds of value that PyYAML accepts after it. */
const SCALAR_TAGS: Readonly<Record<string, readonly PlainWord["kind"][]>> = {
  [`${TAG}null`]: ["null"],
  [`${TAG}bool`]: ["boolean"],
  [`${TAG}int`]: ["number"],
  [`${TAG}float`]: ["number"],
  [`${TAG}timestamp`]: ["date"],
};

/**
 * Converts YAML nodes to plain values: null-prototype objects, arrays, null, and all other scalars as their text in the file
 * (`010`, `12e4`, `no`), because their meaning depends on the type of their key.
 */
export class Reader {
  /** Errors that make the file unusable, here or for the daemon. */
  readonly reports: TextReport[] = [];
  readonly readings: Reading[] = [];
  /** Lists where `true` or `false` is in quotes. The daemon reads these as strings, and so takes both for true. */
  readonly quotedBooleans: Path[] = [];
  private readonly anchors = new Map<string, Anchored>();
  /** Tracks the keys that lead to the current node. It is changed in place for speed, so reports copy it. */
  private readonly path: (string | number)[] = [];
  private valueCount = 0;
  /** Counts the flow collections, `[]` and `{}`, around the current node. */
  private flowDepth = 0;

  /** @throws TooComplex */
  read(node: unknown, depth = 0): unknown {
    const offset = startOf(node);
    if (isAlias(node)) return this.expand(node.source, offset);
    this.count(1, offset);
    if (depth > MAX_DEPTH) throw new TooComplex(`nested deeper than ${MAX_DEPTH} levels`, offset);
    const anchor =
      isMap(node) || isSeq(node) || isScalar(node) ? (node.anchor ?? undefined) : undefined;
    if (anchor === undefined) return this.readValue(node, depth);
    this.checkAnchor(anchor, offset);
    const before = this.valueCount;
    this.anchors.set(anchor, undefined);
    const value = this.readValue(node, depth);
    this.anchors.set(anchor, { value, count: this.valueCount - before + 1 });
    return value;
  }

  private readValue(node: unknown, depth: number): unknown {
    if (isScalar(node)) return this.readScalar(node, false);
    if (!isMap(node) && !isSeq(node)) return null;
    if (node.tag !== undefined && !COLLECTION_TAGS.has(node.tag))
      this.reportTag(node.tag, startOf(node));
    const flow = node.flow === true ? 1 : 0;
    this.flowDepth += flow;
    const value = isMap(node)
      ? this.readMap(node as YAMLMap<unknown, unknown>, depth)
      : node.items.map((item, index) => this.readAt(index, item, depth + 1));
    this.flowDepth -= flow;
    return value;
  }

  private readScalar(node: Scalar, atKey: boolean): string | null {
    const text = scalarText(node);
    const word = this.wordOf(node, text);
    // Inside brackets, a word ends at a question mark and cannot begin with a colon in PyYAML.
    if (this.flowDepth > 0 && node.type === "PLAIN" && /^:|\?/.test(text))
      this.reportMissingQuotes(text, node);
    if (word === undefined || word.kind === "text") {
      if (isQuotedBoolean(node)) this.quotedBooleans.push([...this.path]);
      return text;
    }
    if (word.kind === "unreadable" && !(atKey && text === "="))
      this.reportMissingQuotes(text, node);
    else if (atKey || word.kind !== "null")
      this.readings.push({ path: [...this.path], atKey, source: text, word });
    return word.kind === "null" ? null : text;
  }

  private reportMissingQuotes(text: string, node: Scalar): void {
    const message = `the daemon cannot read ${quote(text)} without quotes here`;
    this.report("yaml-syntax", startOf(node), message, `write ${quote(text)}, in quotes`);
  }

  /** Returns how the daemon reads a scalar; undefined for quoted or block text, a string tag, or an invalid tag. */
  private wordOf(node: Scalar, text: string): PlainWord | undefined {
    if (node.tag === undefined) return node.type === "PLAIN" ? readPlainWord(text) : undefined;
    if (node.tag === "!" || node.tag === `${TAG}str`) return undefined;
    const word = readPlainWord(text);
    if (SCALAR_TAGS[node.tag]?.includes(word.kind)) return word;
    this.reportTag(node.tag, startOf(node));
    return undefined;
  }

  private readAt(segment: string | number, node: unknown, depth: number): unknown {
    this.path.push(segment);
    const value = this.read(node, depth);
    this.path.pop();
    return value;
  }

  private report(code: FindingCode, offset: number, message: string, hint?: string): void {
    if (this.reports.length >= MAX_REPORTS) return;
    const path = [...this.path];
    this.reports.push({ code, offset, path, message, ...(hint === undefined ? {} : { hint }) });
  }

  private reportTag(tag: string, offset: number): void {
    const shown = quote(tag.startsWith(TAG) ? `!!${tag.slice(TAG.length)}` : tag);
    this.report(
      "yaml-syntax",
      offset,
      `the daemon cannot read the tag ${shown}`,
      'put a text that begins with "!" in quotes; remove any other tag',
    );
  }

  /** Reports an anchor that PyYAML refuses: a second one of the same name, or one with unusual characters. */
  private checkAnchor(name: string, offset: number): void {
    if (this.anchors.has(name))
      this.report(
        "yaml-syntax",
        offset,
        `the anchor ${quote(`&${name}`)} is defined a second time here, which the daemon cannot read`,
        "give it another name",
      );
    if (!isAnchorName(name))
      this.report(
        "yaml-syntax",
        offset,
        `the daemon cannot read the anchor ${quote(`&${name}`)}`,
        'use letters, digits, "-" and "_" only',
      );
  }

  /** Returns an alias's value. It is shared, but counted for each use, because rules visit it each time. */
  private expand(name: string, offset: number): unknown {
    const anchored = this.anchors.get(name);
    if (anchored) {
      this.count(anchored.count, offset);
      return anchored.value;
    }
    const alias = `the alias ${quote(`*${name}`)}`;
    if (this.anchors.has(name)) this.report("yaml-syntax", offset, `${alias} refers to itself`);
    else {
      const hint = isAnchorName(name)
        ? `if you have deleted the entry that had &${name}, put that block above hosts, as "x-${name}: &${name}"; a text that begins with "*" needs quotes`
        : 'put a text that begins with "*" in quotes';
      this.report("yaml-syntax", offset, `${alias} has no anchor before it`, hint);
    }
    return null;
  }

  private count(values: number, offset: number): void {
    this.valueCount += values;
    if (this.valueCount > MAX_VALUES)
      throw new TooComplex(`more than ${MAX_VALUES} values, with aliases expanded`, offset);
  }

  private readMap(map: YAMLMap<unknown, unknown>, depth: number): unknown {
    const result = Object.create(null) as Record<string, unknown>;
    const merged: unknown[] = [];
    for (const pair of map.items) {
      if (isMergeKey(pair)) {
        // A later merge key overrides an earlier one. Within one list of mappings, the first mapping wins.
        merged.unshift(...this.readMerged(pair.value, depth));
        continue;
      }
      const key = this.readKey(pair);
      if (key === undefined) continue;
      if (key === "" && isScalar(pair.key) && pair.key.type === "PLAIN")
        this.report("yaml-syntax", startOf(pair.key), "there is no key before this colon");
      const isDuplicate = key in result;
      this.path.push(key);
      if (isDuplicate) {
        this.report(
          "duplicate-key",
          startOf(pair.key),
          `the key ${quote(key)} is repeated`,
          "PyYAML, which the daemon uses, would silently keep the last one",
        );
      }
      result[key] = this.read(pair.value, depth + 1);
      this.path.pop();
    }
    // Explicit keys win over merged ones.
    for (const source of merged) {
      for (const [key, value] of Object.entries(source as object)) {
        if (!(key in result)) result[key] = value;
      }
    }
    return result;
  }

  private readMerged(node: unknown, depth: number): unknown[] {
    const value = this.read(node, depth + 1);
    const sources: unknown[] = Array.isArray(value) ? value : [value];
    if (sources.every(isMapping)) return sources;
    this.report(
      "yaml-syntax",
      startOf(node),
      "<< needs a mapping or a list of mappings",
      "write an alias such as <<: *defaults",
    );
    return [];
  }

  private readKey({ key: node }: Pair<unknown, unknown>): string | undefined {
    const offset = startOf(node);
    if (isScalar(node) && node.anchor !== undefined) this.checkAnchor(node.anchor, offset);
    let key: unknown;
    if (isAlias(node)) key = this.expand(node.source, offset);
    else if (isScalar(node)) {
      key = scalarText(node);
      this.path.push(key as string);
      this.readScalar(node, true);
      this.path.pop();
    }
    if (isScalar(node) && node.anchor !== undefined)
      this.anchors.set(node.anchor, { value: key, count: 1 });
    if (typeof key === "string") return key;
    const hint = "put a text with brackets in quotes, and fill in a template's {{ }}";
    this.report("yaml-syntax", offset, "a mapping or a list cannot be a key", hint);
    return undefined;
  }
}

function isAnchorName(name: string): boolean {
  return /^[A-Za-z0-9_-]+$/.test(name);
}

function isMergeKey(pair: Pair<unknown, unknown>): boolean {
  return isScalar(pair.key) && pair.key.type === "PLAIN" && pair.key.source === "<<";
}

export function isBlockCollection(node: unknown): boolean {
  return (isMap(node) || isSeq(node)) && node.flow !== true;
}

function isQuotedBoolean({ type, value }: Scalar): boolean {
  return type?.startsWith("QUOTE_") === true && /^(true|false)$/i.test(String(value));
}

function scalarText(node: Scalar): string {
  return typeof node.value === "string" ? node.value : (node.source ?? "");
}

/** Returns the key as it is written; an empty key is the empty text. */
export function keyText(pair: Pair<unknown, unknown>): string {
  return isScalar(pair.key) ? scalarText(pair.key) : "";
}

export function startOf(node: unknown): number {
  const range = (node as { range?: readonly number[] | null } | null)?.range;
  return range?.[0] ?? 0;
}
