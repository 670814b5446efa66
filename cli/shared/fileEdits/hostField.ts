/**
 * Sets one key of hosts in the inventory's text. Only the affected positions are edited, because printing the parsed
 * document would move comments and change the indentation of lists. The result is parsed again, and may differ only in
 * the wanted changes.
 */

import { isDeepStrictEqual } from "node:util";
import { isAlias, isMap, isScalar, isSeq } from "yaml";
import { applyChanges, type TextEdit } from "./change";
import {
  type WrittenEntry,
  type InventoryText,
  type Mapping,
  nameOf,
  pairOf,
  parseText,
  readInventoryText,
  valuesOf,
} from "./inventoryText";
import { type HostField, insertion, removal, replacement } from "./setKey";

export interface WantedValue {
  /** null removes the key. */
  readonly value: string | null;
  /** True to replace a different value. Otherwise a host that has one is refused. */
  readonly replace: boolean;
}

/** An edit of the text, with its host. */
export interface HostEdit extends TextEdit {
  readonly host: string;
}

export interface EditedHosts {
  readonly text: string;
  /** The edits, in the order of the text. */
  readonly edits: readonly HostEdit[];
  /** `occupied`: there is another value. `unsafe`: the entry has a form that should be edited by hand. */
  readonly refused: ReadonlyMap<string, "occupied" | "unsafe">;
}

export function editHosts(
  text: string,
  field: HostField,
  wanted: ReadonlyMap<string, WantedValue>,
): EditedHosts {
  const refused = new Map<string, "occupied" | "unsafe">();
  const file = readInventoryText(text);
  const edits = new Map<string, HostEdit>();
  for (const [host, { value, replace }] of wanted) {
    const edit = file && editFor(file, field, host, value, replace);
    if (edit === undefined || edit === "occupied") refused.set(host, edit ?? "unsafe");
    else if (edit !== "nothing") edits.set(host, edit);
  }
  const settled = file ? settle(file, field, edits, wanted) : [];
  const hosts = new Set(settled.map(({ host }) => host));
  for (const host of edits.keys()) if (!hosts.has(host)) refused.set(host, "unsafe");
  const sorted = settled.toSorted((a, b) => a.from - b.from);
  return { text: applyChanges(text, sorted), edits: sorted, refused };
}

/** Returns the value as text, or null if the key is absent or empty. */
function plain(value: unknown): string | null {
  return typeof value !== "string" || /^(|~|null|Null|NULL)$/.test(value) ? null : value;
}

/** Drops edits with side effects until the rest changes only what is wanted. */
function settle(
  file: InventoryText,
  field: HostField,
  all: ReadonlyMap<string, HostEdit>,
  wanted: ReadonlyMap<string, WantedValue>,
): readonly HostEdit[] {
  const edits = new Map(all);
  let shields: readonly HostEdit[] = [];
  const expected = (host: string): string | null =>
    edits.has(host) ? (wanted.get(host)?.value ?? null) : valueOf(file, field, host);
  while (edits.size > 0) {
    const changes = [...edits.values(), ...shields];
    const strays = straysOf(file, field, changes, expected);
    if (strays?.length === 0) return changes;
    if (field.shields && shields.length === 0) {
      shields = shieldsFor(file, field, edits, strays ?? []);
      if (shields.length > 0) continue;
    }
    shields = [];
    const reached = (strays ?? []).flatMap((host) => [host, ...sourcesOf(file, host)]);
    const culprits = reached.filter((host) => edits.has(host));
    const isWrong = (edit: HostEdit): boolean => {
      const alone = (host: string) =>
        host === edit.host ? expected(host) : valueOf(file, field, host);
      return straysOf(file, field, [edit], alone)?.length !== 0;
    };
    // If the cause is unknown, each edit is tried alone.
    const found =
      culprits.length > 0 ? culprits : [...edits.values()].filter(isWrong).map(({ host }) => host);
    if (found.length === 0) return [];
    for (const host of found) edits.delete(host);
  }
  return [];
}

function valueOf({ values }: InventoryText, { name }: HostField, host: string): string | null {
  return plain(values.hosts?.[host]?.[name]);
}

/** Returns the hosts that would get an unexpected value, or undefined if other parts of the file would change. */
function straysOf(
  { text, values }: InventoryText,
  { name }: HostField,
  changes: readonly HostEdit[],
  expected: (host: string) => string | null,
): string[] | undefined {
  const document = parseText(applyChanges(text, changes));
  if (!document) return undefined;
  const { hosts: found = {}, ...others } = valuesOf(document);
  const { hosts: before = {}, ...same } = values;
  const names = Object.keys(before);
  if (!isDeepStrictEqual([others, Object.keys(found)], [same, names])) return undefined;
  const rest = (entry: WrittenEntry) => Object.entries(entry ?? {}).filter(([key]) => key !== name);
  return names.filter(
    (host) =>
      plain(found[host]?.[name]) !== expected(host) ||
      !isDeepStrictEqual(rest(found[host]), rest(before[host])),
  );
}

/**
 * Returns edits that write out the present value of hosts which would inherit a new one through an anchor. It returns
 * none unless that is possible for all of them.
 */
function shieldsFor(
  file: InventoryText,
  field: HostField,
  edits: ReadonlyMap<string, HostEdit>,
  strays: readonly string[],
): HostEdit[] {
  const shields = strays.flatMap((host) => {
    const entry = file.entries.get(host);
    if (edits.has(host) || !isMap(entry) || pairOf(entry, field.name)) return [];
    const value = valueOf(file, field, host) ?? "null";
    const change = insertion(file.text, entry as Mapping, field, value);
    return change ? [{ host, ...change }] : [];
  });
  return shields.length === strays.length ? shields : [];
}

/** Returns the hosts whose entries this host's entry aliases or merges. */
function sourcesOf({ document, hosts }: InventoryText, host: string): string[] {
  const names = new Map(hosts.items.map(({ key, value }) => [value, nameOf(key)]));
  const found = new Set<unknown>();
  const follow = (node: unknown): void => {
    if (found.has(node)) return;
    if (isAlias(node)) return follow(node.resolve(document));
    found.add(node);
    if (isSeq(node)) node.items.forEach(follow);
    else if (isMap(node)) follow(pairOf(node, "<<")?.value);
  };
  const own = pairOf(hosts, host)?.value;
  follow(own);
  return [...found].flatMap((node) => (node === own ? [] : (names.get(node) ?? [])));
}

function editFor(
  file: InventoryText,
  field: HostField,
  host: string,
  value: string | null,
  replace: boolean,
): HostEdit | "nothing" | "occupied" | undefined {
  const entry = file.entries.get(host);
  if (!isMap(entry)) return undefined;
  if (value === null && valueOf(file, field, host) === null) return "nothing";
  const old = pairOf(entry, field.name);
  if (old && !isScalar(old.value)) return undefined;
  if (old && !replace && valueOf(file, field, host) !== null) return "occupied";
  const change = !old
    ? insertion(file.text, entry as Mapping, field, value ?? "null")
    : value === null
      ? removal(file.text, old, entry as Mapping)
      : replacement(file.text, old, entry as Mapping, field, value);
  return change && { host, ...change };
}
