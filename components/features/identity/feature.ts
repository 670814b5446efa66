/** Gives every node a certificate and a role. The paths feature installs them on the hosts. */

import { isChangeHeld, membershipFeature } from "../../fleet/membership/feature";
import { warn } from "../../fleet/resources/previewLog";
import { type Feature, type FeatureRun, type RunStart } from "../../fleet/run/hooks";
import { splitWarning } from "./cutOff";
import { openAuthorities } from "./resources/authorities";
import { FleetIdentity } from "./resources/fleetIdentity";
import { rentedVotersWarning, workerRelaysWarning } from "./warnings";

/** Finds this feature's run in another feature's argument `before`. It is undefined without forwarders. */
export function identityOf(runs: readonly FeatureRun[]): FleetIdentity | undefined {
  return runs.find((run) => run instanceof FleetIdentity);
}

export const identityFeature: Feature = async (start, before = []) => {
  const trust = await openAuthorities(start);
  const warnings =
    trust === undefined
      ? [splitWarning(start.previous.identity, undefined)]
      : [rentedVotersWarning(start.shardPlan), workerRelaysWarning(start.plan)];
  for (const warning of start.config.state === "present" ? warnings : [])
    if (warning !== undefined) warn(warning);
  if (trust === undefined) return withoutIdentity(start);
  return FleetIdentity.open(start, trust, () => isChangeHeld(before));
};
identityFeature.needs = [membershipFeature];

/** Runs the feature without forwarders. It holds a partial run that turns them off, which would cut off the other hosts. */
function withoutIdentity({ config, previous, partial }: RunStart): FeatureRun {
  if (config.fromVoters) return {};
  const { identity, certificates } = previous;
  const isHeld = identity !== undefined && config.state === "present" && partial.isPartial;
  // A host that an uninstall misses keeps its certificate.
  const keepsList = isHeld || config.state === "absent";
  return {
    register: (tasks) =>
      Promise.resolve(isHeld ? partial.holdAll("the forwarders are turned off", tasks) : tasks),
    // The revocations count again when the forwarders return.
    outputs: () =>
      Promise.resolve({
        ...(identity && keepsList && { identity }),
        ...(certificates && { certificates }),
      }),
  };
}
