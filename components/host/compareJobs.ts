/**
 * Finds the drift of what jobs run on: the venv's interpreter and packages, the image's variables, and logind's
 * settings.
 */

import { asDrift } from "./compareParts";
import { type Drift } from "./drift";
import { type Facts } from "./facts";

const UNFINISHED: Drift = { what: "venv", want: "in use", is: "a new one is waiting" };

/** Returns the venv's drift. `prepare` builds a new one beside it, and `activate` switches and restarts the daemon. */
export function compareVenv({ jobs }: Facts): Drift[] {
  if (jobs.changes.length > 0) return jobs.changes.map(asDrift);
  return jobs.isPending ? [UNFINISHED] : [];
}

/** Reports an unchecked torch as drift. A probe does not import torch; `prepare` does, and restarts nothing for it. */
export function compareTorch(facts: Facts): Drift[] {
  const isDue = facts.torch?.isChecked === false && compareVenv(facts).length === 0;
  return isDue ? [{ what: "torch", want: "checked with this driver", is: "not checked yet" }] : [];
}

export function compareLinger({ jobs }: Facts): Drift[] {
  return jobs.linger === null ? [] : [asDrift(jobs.linger)];
}
