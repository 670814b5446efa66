/** Tells the program whether `fleet repair` has started it, so that nobody watches the run. */

import { type FleetSettings } from "./fleetSettings";

/** This environment variable has the path of a file for the pass's result. */
export const REPAIR_VARIABLE = "P2P_REPAIR_RESULT";

/** Environment variable that makes the program fail at once, in a run that only finds out whether the stack is locked. */
export const LOCK_TEST_VARIABLE = "P2P_REPAIR_LOCK_TEST";

/**
 * Returns true in a run of `fleet repair`, also with `--dry-run`. It ends early unless its inputs are the confirmed
 * ones.
 */
export function isUnattended(environment: NodeJS.ProcessEnv = process.env): boolean {
  return Boolean(environment[REPAIR_VARIABLE]);
}

/** What a person may allow for a run does not hold for a pass. Nor does a pass keep the lock to wait for training. */
export function withoutRisks(settings: FleetSettings): FleetSettings {
  const rollout = { ...settings.rollout, endJobs: false, drainSeconds: 0 };
  return { ...settings, allowQuorumLoss: false, rollout };
}
