/** Compares named values, lists and texts. Pure. */

import { shownLine, shownValue } from "../../../hosts/secrets";
import { type Change } from "../../fleet/common/planTypes";
import { textOf } from "../../fleet/plan/keyChanges";
import { differences } from "../../fleet/plan/values";
import { lineDiff } from "../../shared/diff";
import { type Properties } from "./types";

export function propertyChanges(before: Properties, after: Properties): Change[] {
  return Object.keys({ ...before, ...after }).flatMap((name): Change[] => {
    const [old, now] = [before[name], after[name]];
    if (typeof old === "object" || typeof now === "object")
      return listChange(name, [old ?? []].flat(), [now ?? []].flat());
    if (old === now || !`${old}${now}`.includes("\n"))
      return differences({ [name]: old }, { [name]: now });
    const lines = lineDiff(old ?? "", now ?? "")
      .split("\n")
      .map(shownLine);
    return [{ name, text: "new content", lines }];
  });
}

function listChange(name: string, before: readonly string[], after: readonly string[]): Change[] {
  const only = (sign: string, items: readonly string[], others: readonly string[]): string[] =>
    items.filter((item) => !others.includes(item)).map((item) => sign + shownValue("", item));
  const changed = [...only("-", before, after), ...only("+", after, before)];
  return changed.length === 0 ? [] : [{ name, text: changed.join(" ") }];
}

/** Flattens a value into properties with dotted names. */
export function flatten(value: unknown, name: string): Properties {
  if (value === undefined || value === null) return {};
  if (Array.isArray(value)) return { [name]: value.map(textOf) };
  if (typeof value !== "object") return { [name]: textOf(value) };
  const parts = Object.entries(value).map(([key, item]) =>
    flatten(item, name ? `${name}.${key}` : key),
  );
  return Object.assign({}, ...parts) as Properties;
}
