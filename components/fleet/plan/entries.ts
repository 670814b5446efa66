/** Has what the plans of a preview and of `fleet diff` share. Pure. */

import { groupBy } from "../report/groupBy";
import { type PlanEntry } from "./types";

export const DROPPED =
  "leaves the fleet, because the inventory lacks it; its daemon is not stopped";
export const REMOVED = "leaves the fleet; its daemon and our files are removed";

/** Merges equal changes into one entry with all their hosts. */
export function mergeEntries(entries: readonly PlanEntry[]): PlanEntry[] {
  return groupBy(
    entries,
    ({ section, name, text, lines }) => JSON.stringify([section, name, text, lines]),
    ([first], alike) => ({
      ...first,
      hosts: [...new Set(alike.flatMap(({ hosts }) => hosts))].sort(),
    }),
  );
}
