/** Deletes whole entries from the inventory's text, and leaves every other line as it is. Pure. */

import { isDeepStrictEqual } from "node:util";
import { isPair, type Pair, visit } from "yaml";
import { applyChanges, type TextEdit, eolOf } from "../shared/fileEdits/change";
import {
  type InventoryText,
  nameOf,
  rangeOf,
  readInventoryText,
  startOf,
} from "../shared/fileEdits/inventoryText";

export interface Deletion {
  readonly text: string;
  /** Leaves out the wanted entries that the rest of the file refers to. */
  readonly deleted: readonly string[];
}

/** Returns undefined if the file has a form in which the edit would change something else too. */
export function deleteEntries(text: string, wanted: readonly string[]): Deletion | undefined {
  if (wanted.length === 0) return { text, deleted: [] };
  const file = readInventoryText(text);
  if (!file) return undefined;
  const names = unreferenced(new Set(wanted), referencesIn(file));
  const entries = file.hosts.items.filter(({ key }) => names.has(nameOf(key) ?? ""));
  const after = applyChanges(
    text,
    entries.map((entry) => linesOf(entry, text)),
  );
  const others = Object.entries(file.values.hosts ?? {}).filter(([name]) => !names.has(name));
  const expected = { ...file.values, hosts: Object.fromEntries(others) };
  const isExact = isDeepStrictEqual(readInventoryText(after)?.values, expected);
  return isExact ? { text: after, deleted: [...names] } : undefined;
}

/** Says that one entry uses another's name or anchor. An empty name stands for the file outside `hosts`. */
interface Reference {
  readonly from: string;
  readonly to: string;
}

function referencesIn({ document, hosts }: InventoryText): Reference[] {
  const references: Reference[] = [];
  const anchors = new Map<string, string>();
  const entryOf = (path: readonly unknown[]): string => {
    const entry = path[path.indexOf(hosts) + 1];
    return (isPair(entry) && nameOf(entry.key)) || "";
  };
  visit(document, {
    Alias(_, { source }, path) {
      references.push({ from: entryOf(path), to: anchors.get(source) ?? "" });
    },
    Value(_, node, path) {
      if (node.anchor) anchors.set(node.anchor, entryOf(path));
      references.push({ from: entryOf(path), to: nameOf(node) ?? "" });
    },
  });
  return references;
}

/** An entry that has to stay also keeps those that it refers to. */
function unreferenced(names: Set<string>, references: readonly Reference[]): Set<string> {
  const needed = references.filter(({ from, to }) => names.has(to) && !names.has(from));
  for (const { to } of needed) names.delete(to);
  return needed.length === 0 ? names : unreferenced(names, references);
}

/** Returns the deletion of an entry's lines. A comment above it stays, because it may be about a group of hosts. */
function linesOf({ key, value }: Pair, text: string): TextEdit {
  const from = text.lastIndexOf("\n", startOf(key)) + 1;
  const valueEnd = rangeOf(value)?.[1] ?? from;
  const end = text.indexOf("\n", valueEnd - 1) + 1 || text.length;
  const ownComments = `(?: {${startOf(key) - from + 1},}#.*\\r?\\n)*`;
  const blankLines = text.slice(0, from).endsWith(`\n${eolOf(text)}`) ? "(?:\\r?\\n)*" : "";
  const tail = new RegExp(`^${ownComments}${blankLines}`).exec(text.slice(end))?.[0] ?? "";
  return { from, to: end + tail.length, text: "" };
}
