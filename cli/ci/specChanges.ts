/** Lists what changes on a host: settings with their old and new value, lines of files, and edits made on the host. */

import { type ActivateSpec, type PrepareSpec } from "../../components/host/spec";
import { shownLine, shownValue } from "./hideSecrets";
import { specValues, type Value } from "./specValues";

export interface Change {
  readonly name: string;
  /** Has the old and the new value, such as `8770 → 8780`. */
  readonly text: string;
  /** Has the changed lines, if the change is to a file. */
  readonly lines: readonly string[];
}

/** The input of a host's command. */
export type WrittenSpec = (PrepareSpec | ActivateSpec) & {
  /** Has what differs, as `describeDrift` writes it, under the run's nonce. */
  readonly drift?: Readonly<Record<string, Readonly<Record<string, string | readonly string[]>>>>;
};

/** At most this many lines of one file are shown. */
const LINES = 6;

/**
 * Returns the changes between two inputs of a command, and those that the probe has found.
 * @param before is undefined for a host that has nothing of ours yet
 */
export function specChanges(before: WrittenSpec | undefined, after: WrittenSpec): Change[] {
  const settings = before === undefined ? [] : differences(specValues(before), specValues(after));
  const found = foundChanges(after, new Set(settings.map(({ name }) => name)));
  // The host knows better how its file differs.
  const names = new Set(found.map(({ name }) => name));
  return [...settings.filter(({ name }) => !names.has(name)), ...found];
}

function differences(
  before: ReadonlyMap<string, Value>,
  after: ReadonlyMap<string, Value>,
): Change[] {
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((name) => {
    const [old, now] = [before.get(name) ?? "", after.get(name) ?? ""];
    if (JSON.stringify(old) === JSON.stringify(now)) return [];
    if (isDigest(old) || isDigest(now)) {
      const text = old === "" ? "new file" : now === "" ? "removed" : "new content";
      return [{ name, text, lines: [] }];
    }
    return [{ name, text: valueChange(name, old, now), lines: [] }];
  });
}

type Plain = string | readonly string[];

const isDigest = (value: Value): value is { readonly digest: string } =>
  typeof value === "object" && "digest" in value;

function valueChange(name: string, old: Plain, now: Plain): string {
  const shown = (value: string) => shownValue(name, value) || "none";
  if (typeof old === "string" && typeof now === "string") return `${shown(old)} → ${shown(now)}`;
  const items = (value: Plain) => (typeof value === "string" ? [value].filter(Boolean) : value);
  const [was, is] = [items(old), items(now)];
  const changed = [
    ...is.filter((item) => !was.includes(item)).map((item) => `+${shown(item)}`),
    ...was.filter((item) => !is.includes(item)).map((item) => `-${shown(item)}`),
  ];
  return changed.length === 0 ? "in a different order" : changed.join(" ");
}

/** Matches digests, which say nothing to a person. What they stand for is among the settings. */
const DIGEST = /^(older: )?[0-9a-f]{12,}$/;

/**
 * Returns the differences that the probe has found.
 * @param settings the names of the settings that change
 */
function foundChanges({ drift = {} }: WrittenSpec, settings: ReadonlySet<string>): Change[] {
  return Object.values(drift).flatMap((found) =>
    Object.entries(found).flatMap(([name, told]): Change[] => {
      const [change = "", ...lines] = typeof told === "string" ? [told] : told;
      const [want = "", is = ""] = change.split(/ \u2192 (.*)/s);
      if (lines.length > 0 || is.startsWith("edited"))
        return [
          { name, text: settings.has(name) ? "" : "edited on the host", lines: linesOf(lines) },
        ];
      if (DIGEST.test(is) || (settings.has(name) && want === "present")) return [];
      const wanted = DIGEST.test(want) ? "as configured" : want;
      return [{ name, text: `${shownValue(name, is)} → ${wanted}`, lines: [] }];
    }),
  );
}

function linesOf(lines: readonly string[]): string[] {
  const shown = lines.slice(0, LINES + 1).map(shownLine);
  return lines.length > shown.length ? [...shown, "…"] : shown;
}
