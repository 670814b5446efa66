/** Compares two YAML or JSON values key by key. Pure. */

import { isDeepStrictEqual } from "node:util";
import { type PlainMapping } from "../../../hosts/mapping";
import { shownValue } from "../../../hosts/secrets";
import { type Change } from "../common/planTypes";
import { differences } from "./values";

export const textOf = (value: unknown): string =>
  typeof value === "string" ? value : JSON.stringify(value);

const isCollection = (value: unknown): value is object =>
  typeof value === "object" && value !== null && !(value instanceof Date);

const isPlainList = (value: unknown): value is unknown[] =>
  Array.isArray(value) && !value.some(isCollection);

/** Returns a change for each value that differs, by its dotted name below `name`. */
export function keyChanges(old: unknown, now: unknown, name: string): Change[] {
  if (isDeepStrictEqual(old, now)) return [];
  if (isPlainList(old) && isPlainList(now)) return [{ name, text: listChange(old, now, name) }];
  const [oldParts, newParts] = [partsOf(old, name), partsOf(now, name)];
  const inside = Object.keys({ ...oldParts, ...newParts }).flatMap((key) =>
    keyChanges(oldParts?.[key], newParts?.[key], key),
  );
  const [was, is] = [oldParts ? undefined : old, newParts ? undefined : now];
  // Quotes are all that tells the text "70" from the number.
  const show = textOf(was) === textOf(is) ? (value: unknown) => JSON.stringify(value) : textOf;
  return [...differences({ [name]: show(was) }, { [name]: show(is) }), ...inside];
}

/** Returns the values inside a mapping, or a list of mappings, by their whole names. Other values have no parts. */
function partsOf(value: unknown, name: string): PlainMapping | undefined {
  if (!isCollection(value) || isPlainList(value) || Object.keys(value).length === 0)
    return undefined;
  const nameOf = (key: string) =>
    Array.isArray(value) ? `${name}[${key}]` : name ? `${name}.${key}` : key;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [nameOf(key), item]));
}

function listChange(old: readonly unknown[], now: readonly unknown[], name: string): string {
  const only = (sign: string, items: readonly unknown[], others: readonly unknown[]) =>
    items
      .filter((item) => !others.some((other) => isDeepStrictEqual(item, other)))
      .map((item) => sign + shownValue(name, textOf(item)));
  const changed = [...only("-", old, now), ...only("+", now, old)];
  return changed.join(" ") || [old, now].map((list) => shownValue(name, textOf(list))).join(" → ");
}
