/** Predicts which kinds of job a host's daemon accepts. */

import { type Host } from "../checkedInventory";
import { type DeployHostPlan } from "./types";

/** Returns whether the host's entry names a GPU, and its daemon accepts training jobs. */
export function trainsOnGpu(
  host: Pick<Host, "hasGpu" | "trainingEnabled">,
  isCoordinator: boolean,
  environment: Readonly<Record<string, string>>,
): boolean {
  return host.hasGpu && acceptsJobs("training", host.trainingEnabled, isCoordinator, environment);
}

/**
 * Returns whether the daemon accepts a kind of job; training needs a GPU too. As in the daemon, the environment variable
 * overrides the inventory's key. If neither is set, every node except the coordinator accepts them.
 */
export function acceptsJobs(
  kind: "selfplay" | "training",
  isEnabled: boolean | undefined,
  isCoordinator: boolean,
  environment: Readonly<Record<string, string>>,
): boolean {
  const explicit = (environment[`RINGRIFT_${kind.toUpperCase()}_ENABLED`] ?? "").toLowerCase();
  if (["0", "false", "no"].includes(explicit)) return false;
  if (["1", "true", "yes"].includes(explicit)) return true;
  return isEnabled ?? !isCoordinator;
}

/** Returns the entry's `selfplay_enabled` and `training_enabled` for the plan; empty if it has neither. */
export function jobSwitchesOf({
  selfplayEnabled: selfplay,
  trainingEnabled: training,
}: Pick<Host, "selfplayEnabled" | "trainingEnabled">): Pick<DeployHostPlan, "jobSwitches"> {
  const jobSwitches = {
    ...(selfplay === undefined ? {} : { selfplay }),
    ...(training === undefined ? {} : { training }),
  };
  return Object.keys(jobSwitches).length === 0 ? {} : { jobSwitches };
}
