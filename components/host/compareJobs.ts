/**
 * Finds the drift of what jobs run on: the venv's interpreter and packages, the image's variables, and logind's
 * settings.
 */

import { differs, type Drift, reported } from "./drift";
import { type Facts } from "./facts";

const VENV = { kind: "venv" } as const;

/** Returns the venv's drift. `prepare` builds a new one beside it, and `activate` switches and restarts the daemon. */
export function compareVenv({ jobs }: Facts): Drift[] {
  if (jobs.changes.length > 0) return jobs.changes.map((change) => reported(VENV, change));
  return jobs.isPending ? [differs(VENV, "venv", "in use", "a new one is waiting")] : [];
}

/** Reports an unchecked torch as drift. A probe does not import torch; `prepare` does, and restarts nothing for it. */
export function compareTorch(facts: Facts): Drift[] {
  const isDue = facts.torch?.isChecked === false && compareVenv(facts).length === 0;
  return isDue
    ? [differs({ kind: "other" }, "torch", "checked with this driver", "not checked yet")]
    : [];
}

export function compareLinger({ jobs }: Facts): Drift[] {
  return jobs.linger === null ? [] : [reported({ kind: "other" }, jobs.linger)];
}
