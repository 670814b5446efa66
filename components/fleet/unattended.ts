/** How `fleet repair` tells the program that nobody watches the run. */

/** Environment variable with the path of a file for the pass's result. */
export const REPAIR_VARIABLE = "P2P_REPAIR_RESULT";

/** True in a run of `fleet repair`, also with `--dry-run`. Such a run ends early unless its inputs are the confirmed ones. */
export function isUnattended(environment: NodeJS.ProcessEnv = process.env): boolean {
  return Boolean(environment[REPAIR_VARIABLE]);
}
