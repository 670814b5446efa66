/** Has what the plans of a preview and of `fleet diff` share. Pure. */

import { groupBy } from "../../shared/groupBy";
import { type PlanEntry } from "../common/planTypes";
import { withoutFileDigests } from "./hideSecrets";

export const DROPPED =
  "leaves the fleet, because the inventory lacks it; its daemon is not stopped";
export const REMOVED = "leaves the fleet; its daemon and our files are removed";

/** Merges equal changes into one entry with all their hosts, and hides the digests in the names of secret files. */
export function mergeEntries(entries: readonly PlanEntry[]): PlanEntry[] {
  return groupBy(
    entries.map(publishable),
    ({ section, name, text, lines, isDetail, short }) =>
      JSON.stringify([section, name, text, lines, isDetail, short]),
    ([first], alike) => ({
      ...first,
      ...(alike.some(({ isEdit }) => isEdit) && { isEdit: true as const }),
      hosts: [...new Set(alike.flatMap(({ hosts }) => hosts))].sort(),
    }),
  );
}

const publishable = (entry: PlanEntry): PlanEntry => ({
  ...entry,
  text: withoutFileDigests(entry.text),
  ...(entry.name !== undefined && { name: withoutFileDigests(entry.name) }),
  ...(entry.lines && { lines: entry.lines.map(withoutFileDigests) }),
});
