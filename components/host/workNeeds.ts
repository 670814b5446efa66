/** Says which packages a host's work needs. Pure. */

import { acceptsJobs } from "../../hosts/plan/training";
import { type DeployHostPlan } from "../../hosts/plan/types";
import { type WorkKind, WORK_NEEDS } from "../ringrift/packages";
import { type PythonSpec } from "./spec";

/** @param environment the daemon's variables, with those of the stack's settings if they are known */
export function workNeeds(
  host: DeployHostPlan,
  runsLoop: boolean,
  environment = host.environment,
): PythonSpec["needs"] {
  const does: Record<WorkKind, boolean> = {
    training: host.trains === true,
    selfplay: acceptsJobs("selfplay", host.jobSwitches?.selfplay, host.coordinator, environment),
    loop: runsLoop,
  };
  return Object.fromEntries(Object.entries(WORK_NEEDS).filter(([work]) => does[work as WorkKind]));
}
