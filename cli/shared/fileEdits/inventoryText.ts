/** Parses the inventory for editing, and finds the positions of its parts in the text. */

import { isMap, isScalar, type Pair, parseDocument, visit, type YAMLMap } from "yaml";

export type Mapping = YAMLMap<unknown, unknown>;
export type WrittenEntry = Record<string, unknown> | null | undefined;
export type Values = { hosts?: Record<string, WrittenEntry> };

export interface InventoryText {
  readonly text: string;
  readonly document: ReturnType<typeof parseDocument>;
  readonly hosts: Mapping;
  /** The hosts' entries by name. */
  readonly entries: ReadonlyMap<string | undefined, unknown>;
  readonly values: Values;
}

/** Every scalar stays the text in the file; its meaning does not matter here. */
const OPTIONS = { schema: "failsafe", merge: true, prettyErrors: false } as const;

/** Returns undefined if the text has a syntax error, or a key twice in one mapping. */
export function parseText(text: string): InventoryText["document"] | undefined {
  // The parser's own check compares each key with all before it, which is slow with thousands of hosts.
  const document = parseDocument(text, { ...OPTIONS, uniqueKeys: false });
  let isValid = document.errors.length === 0;
  visit(document, {
    Map(_, { items }) {
      const keys = new Set(items.map(({ key }) => (isScalar(key) ? key.value : key)));
      isValid &&= keys.size === items.length;
    },
  });
  return isValid ? document : undefined;
}

export function readInventoryText(text: string): InventoryText | undefined {
  const document = parseText(text);
  const hosts = isMap(document?.contents) ? pairOf(document.contents, "hosts")?.value : undefined;
  if (!document || !isMap(hosts)) return undefined;
  const entries = new Map(hosts.items.map(({ key, value }) => [nameOf(key), value]));
  return { text, document, hosts, entries, values: valuesOf(document) };
}

/** Returns the document's values with every alias resolved, so that hosts share nothing. */
export function valuesOf(document: InventoryText["document"]): Values {
  return JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: -1 }))) as Values;
}

export function pairOf(map: unknown, name: string): Pair<unknown, unknown> | undefined {
  return (map as Mapping).items.find(({ key }) => nameOf(key) === name);
}

export function nameOf(key: unknown): string | undefined {
  if (!isScalar(key)) return undefined;
  // The merge key is a symbol.
  return typeof key.value === "string" ? key.value : key.source;
}

export function rangeOf(node: unknown): readonly [number, number, number] | undefined {
  return (node as { range?: [number, number, number] | null } | null)?.range ?? undefined;
}

export function startOf(node: unknown): number {
  return rangeOf(node)?.[0] ?? 0;
}
