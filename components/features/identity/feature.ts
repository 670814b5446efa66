/** Gives every node a certificate and a role. The paths feature installs them on the hosts. */

import { isGone } from "../../../hosts/plan/action";
import { isChangeHeld, membershipFeature } from "../../fleet/membership/feature";
import { warn } from "../../fleet/plan/resources/previewLog";
import { type Feature, type FeatureRun, type RunStart } from "../../fleet/run/hooks";
import { splitWarning } from "./cutOff";
import { openAuthorities } from "./resources/authorities";
import { FleetIdentity } from "./resources/fleetIdentity";
import { rentedVotersWarning, workerRelaysWarning } from "./warnings";

/** Finds this feature's run in another feature's argument `before`. It is undefined with `p2p:identity: off`. */
export function identityOf(runs: readonly FeatureRun[]): FleetIdentity | undefined {
  return runs.find((run) => run instanceof FleetIdentity);
}

export const identityFeature: Feature = async (start, before = []) => {
  const trust = await openAuthorities(start);
  const warnings =
    trust.mode === "off"
      ? [splitWarning(start.previous.identity, undefined, new Map())]
      : [rentedVotersWarning(start.shardPlan), workerRelaysWarning(start.plan)];
  for (const warning of start.config.state === "present" ? warnings : [])
    if (warning !== undefined) warn(warning);
  if (trust.mode === "off") return withoutIdentity(start);
  return FleetIdentity.open(start, trust, () => isChangeHeld(before));
};
identityFeature.needs = [membershipFeature];

/**
 * Runs the feature with identities off. It holds a partial run that would cut off a host which it leaves out: one that
 * turns identities off, or drops that host from the forwarders' list, which then has only deployed hosts.
 */
function withoutIdentity({ config, plan, previous, partial }: RunStart): FeatureRun {
  if (!partial.isPartial || config.state === "absent") return {};
  const { identity } = previous;
  if (identity && !config.fromVoters)
    return {
      register: (tasks) => Promise.resolve(partial.holdAll("p2p:identity is turned off", tasks)),
      outputs: () => Promise.resolve({ identity }),
    };
  const leaving = partial.leftOut.filter((name) => isGone(plan.hosts.get(name)));
  if (!config.paths || leaving.length === 0) return {};
  const change = `the forwarders drop ${leaving.join(", ")}`;
  return { register: (tasks) => Promise.resolve(partial.holdAll(change, tasks)) };
}
