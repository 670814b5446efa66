/** Makes the entries of a declared difference. Pure. */

import { type Change, type PlanEntry, type Section } from "../../fleet/common/planTypes";

/** Returns an entry for each change. A text stands for a whole statement, and an empty value for no change. */
export const entries = (
  section: Section,
  host: string | undefined,
  changes: readonly (Change | string | false | undefined)[],
): PlanEntry[] =>
  changes.flatMap((change) =>
    change
      ? {
          section,
          hosts: host === undefined ? [] : [host],
          ...(typeof change === "string" ? { text: change } : change),
        }
      : [],
  );
