/** Predicts which kinds of job a host's daemon accepts. */

import { type Host } from "../checkedInventory";
import { type DeployHostPlan } from "./types";

/** Returns whether the host's entry names a GPU, and its daemon accepts training jobs. */
export function trainsOnGpu(
  host: Pick<Host, "hasGpu" | "trainingEnabled">,
  isCoordinator: boolean,
  environment: Readonly<Record<string, string>>,
): boolean {
  return host.hasGpu && acceptsTraining(host.trainingEnabled, isCoordinator, environment);
}

/**
 * Returns whether the daemon accepts training jobs if it finds a GPU. As in the daemon, the environment variable
 * overrides the inventory's key. If neither is set, every node except the coordinator accepts them.
 */
export function acceptsTraining(
  trainingEnabled: boolean | undefined,
  isCoordinator: boolean,
  environment: Readonly<Record<string, string>>,
): boolean {
  const explicit = (environment["RINGRIFT_TRAINING_ENABLED"] ?? "").toLowerCase();
  if (["0", "false", "no"].includes(explicit)) return false;
  if (["1", "true", "yes"].includes(explicit)) return true;
  return trainingEnabled ?? !isCoordinator;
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
