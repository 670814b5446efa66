/**
 * Finds the secret variables that a host gets for the first time. A pattern also matches machines that are rented
 * later, and no edit of the setting shows that. Pure.
 */

import { type Task } from "../../fleet/run/task";
import { SECRET_ENV } from "../../host/names";
import { groupBy } from "../../shared/groupBy";

/**
 * Returns the names of the secret variables that a host has before the run.
 * @param recorded is undefined if it had none, or if a version up to 0.14.0 has sent them
 */
export function variablesOn(
  facts: Task["facts"],
  recorded: readonly string[] | undefined,
  wanted: readonly string[],
): readonly string[] {
  if (!facts) return recorded ?? [];
  const hasFile = Object.keys(facts.secrets).some((path) => path.startsWith(SECRET_ENV));
  return hasFile ? (recorded ?? wanted) : [];
}

export interface Recipients {
  readonly hosts: readonly string[];
  /** Such as `the secret variable WANDB_API_KEY`. */
  readonly variables: string;
}

/** Groups the hosts that get the same new variables. */
export function recipientsOf(added: ReadonlyMap<string, readonly string[]>): Recipients[] {
  return groupBy(
    [...added].filter(([, names]) => names.length > 0),
    ([, names]) => names.join(),
    ([[, names]], alike) => ({
      hosts: alike.map(([host]) => host),
      variables: `the secret ${names.length > 1 ? "variables" : "variable"} ${names.join(", ")}`,
    }),
  );
}
