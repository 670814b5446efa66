/**
 * Judges the stack's pinned commit by the deploys that the hosts have recorded. Pure.
 * Example: a colleague has deployed C, and has not pushed that. In this checkout, the pin B is replaced.
 * Rules: components/fleet/deploys/README.md#held-releases
 */

import { type Deploys } from "./deploys";

/**
 * Says how `p2p:source.commit` in this checkout stands to the fleet:
 *
 * - `current`: the voters run it, or nothing is pinned.
 * - `new`: the voters have not got it yet, so a canary may still have to try it.
 * - `replaced`: a later deploy has replaced it, so this checkout is out of date.
 * - `withdrawn`: a rollback has taken it back.
 * - `rejected`: it has failed on a canary.
 */
export type PinState = "current" | "new" | "replaced" | "withdrawn" | "rejected";

export function pinStateOf(pin: string, deploys: Deploys): PinState {
  const { fleet, hostReports } = deploys;
  if (fleet.isSameCode(pin, deploys.ofMostVoters.commit)) return "current";
  const names = [...hostReports.hosts.keys()];
  // Only the workers know of a trial that has failed, or that was taken back before the voters got it.
  const runsNowhere = names.every((name) => deploys.releaseOn(name).commit !== pin);
  const views = [fleet, ...(runsNowhere ? names.map((name) => deploys.on(name)) : [])];
  if (views.some((view) => view.isWithdrawnCode(pin))) return "withdrawn";
  if (views.some((view) => view.isRejected(pin))) return "rejected";
  const isLatest = fleet.isSameCode(pin, fleet.lastOfVoters?.to.commit ?? null);
  const isKnown = fleet.knows(pin) || fleet.isEarlier(pin, deploys.ofMostVoters.commit);
  return isKnown && !isLatest ? "replaced" : "new";
}
