/** Adds new hosts after the last one in the inventory's text; nothing else changes. */

import { isDeepStrictEqual } from "node:util";
import { parseDocument } from "yaml";
import { yamlScalar } from "../../hosts/yamlText";
import { eolAt, eolOf } from "../shared/fileEdits/change";
import {
  type InventoryText,
  type Mapping,
  parseText,
  rangeOf,
  readInventoryText,
  valuesOf,
} from "../shared/fileEdits/inventoryText";
import { indentOf, isJson, written } from "../shared/fileEdits/setKey";

/** Keys and values of a new host, in order. */
export type HostEntry = Readonly<Record<string, string>>;

/** Returns the text with the new hosts, or undefined if the file has a form that should be edited by hand. */
export function addHosts(text: string, added: ReadonlyMap<string, HostEntry>): string | undefined {
  if (added.size === 0) return text;
  const file = readInventoryText(text);
  const after = file && insert(file, added);
  if (after === undefined) return undefined;
  const document = parseText(after);
  const { hosts: before, ...others } = file?.values ?? {};
  const wanted = { ...others, hosts: { ...before, ...Object.fromEntries(added) } };
  return document && isDeepStrictEqual(valuesOf(document), wanted) ? after : undefined;
}

function insert({ text, hosts }: InventoryText, added: ReadonlyMap<string, HostEntry>) {
  const last = hosts.items.at(-1);
  const end = rangeOf(last?.value)?.[1];
  if (!last || end === undefined) return undefined;
  if (hosts.flow) {
    const entries = [...added].map(([name, entry]) => `, ${renderFlow(name, entry, hosts)}`);
    return text.slice(0, end) + entries.join("") + text.slice(end);
  }
  const indent = indentOf(text, last);
  if (indent === undefined) return undefined;
  // The range of a block ends after its line break.
  const newline = text[end - 1] === "\n" ? end - 1 : text.indexOf("\n", end);
  const eol = newline < 0 ? eolOf(text) : eolAt(text, newline);
  const lines = [...added].flatMap(([name, entry]) => [
    `${indent}${yamlScalar(name)}:`,
    ...Object.entries(entry).map(([key, value]) => `${indent}  ${key}: ${written(value, hosts)}`),
  ]);
  return newline < 0
    ? text + lines.map((line) => eol + line).join("")
    : text.slice(0, newline + 1) +
        lines.map((line) => line + eol).join("") +
        text.slice(newline + 1);
}

function renderFlow(name: string, entry: HostEntry, hosts: Mapping): string {
  const label = (key: string) => (isJson(hosts) ? JSON.stringify(key) : yamlScalar(key));
  const values = Object.entries(entry).map(([key, value]) => {
    const isWord = value === "true" || value === "false";
    return `${label(key)}: ${isWord ? value : written(value, hosts)}`;
  });
  return `${label(name)}: {${values.join(", ")}}`;
}

/** Renders only the new entries, for the user to copy. */
export function renderHosts(added: ReadonlyMap<string, HostEntry>): string {
  const empty = parseDocument("{}").contents as unknown as Mapping;
  return [...added]
    .flatMap(([name, entry]) => [
      `  ${yamlScalar(name)}:`,
      ...Object.entries(entry).map(([key, value]) => `    ${key}: ${written(value, empty)}`),
    ])
    .map((line) => `${line}\n`)
    .join("");
}
