/** Parses the inventory for editing, and finds the positions of its parts in the text. */

import { isMap, isScalar, type Pair, parseDocument, type YAMLMap } from "yaml";

export type Mapping = YAMLMap<unknown, unknown>;
export type WrittenEntry = Record<string, unknown> | null | undefined;
export type Values = { hosts?: Record<string, WrittenEntry> };

export interface InventoryText {
  readonly text: string;
  readonly document: ReturnType<typeof parseDocument>;
  readonly hosts: Mapping;
  readonly values: Values;
}

/** Every scalar stays the text in the file; its meaning does not matter here. */
export const OPTIONS = { schema: "failsafe", merge: true, prettyErrors: false } as const;

export function readInventoryText(text: string): InventoryText | undefined {
  const document = parseDocument(text, OPTIONS);
  const hosts = isMap(document.contents) ? pairOf(document.contents, "hosts")?.value : undefined;
  if (document.errors.length > 0 || !isMap(hosts)) return undefined;
  return { text, document, hosts: hosts as Mapping, values: valuesOf(document) };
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
