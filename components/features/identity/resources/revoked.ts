import { isGone } from "../../../../hosts/plan/action";
import { isChangeHeld } from "../../../fleet/membership/feature";
import { type Revocation, revocationOf } from "../../../fleet/membership/revoked";
import { type FeatureRun, type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { isUnattended } from "../../../fleet/settings/unattended";

/**
 * Returns a function that tells whether a host loses its device, tunnel and name in this run, without contact with it.
 * @param before has the run of `membershipFeature`, which the caller therefore needs
 */
export function revocationsIn(
  start: RunStart,
  before: readonly FeatureRun[],
  end: RunEnd,
): (name: string) => Revocation {
  const { config, plan } = start;
  const rules = {
    limit: config.limit,
    hasIdentity: config.paths !== null,
    isHeld: isChangeHeld(before) || !config.probe || isUnattended(),
    votersElsewhere: config.fromVoters?.numbers.voters ?? [],
  };
  return (name) => {
    if (start.partial.leavesOut(name)) return isGone(plan.hosts.get(name)) ? "later" : "no";
    const removal = end.results.get(name)?.activateDecision;
    const mayStillRun = end.mayStillRun(name);
    return revocationOf({ name, host: plan.hosts.get(name), removal, mayStillRun }, rules);
  };
}
