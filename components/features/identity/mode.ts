/** The mode of a run, where `p2p:identity` may be unset. Pure. */

import { type IdentityConditions, type IdentityMode } from "../../fleet/settings/features/identity";
import { type ActiveMode } from "../../fleet/state/identity";

export interface ModeConditions extends IdentityConditions {
  /** The last run's mode; undefined if it was off. */
  readonly last: ActiveMode | undefined;
  /** True if an earlier run has deployed a host. */
  readonly hasHosts: boolean;
}

export type ModeDecision =
  { readonly mode: IdentityMode; readonly note?: string } | { readonly error: string };

const STILL_BOTH =
  "p2p:identity is both: p2p:fleetSecret is still on every host, and retiring a host does not revoke that; " +
  "when fleet status names no node without a certificate, set p2p:identity to required";

export function decideMode(given: IdentityMode | null, conditions: ModeConditions): ModeDecision {
  const { hasIdentitySecret, hasFleetSecret, hasPaths, last, hasHosts } = conditions;
  if (!hasPaths) return { mode: "off" };
  if (given === null && last !== undefined && !hasIdentitySecret)
    return {
      error: `p2p:identity: the fleet runs at ${last}, but p2p:identitySecret is gone; restore it, or set p2p:identity to off`,
    };
  if (!hasIdentitySecret || given === "off") return { mode: "off" };
  // Running hosts know only the fleet's secret until each has been changed.
  const unset = hasFleetSecret ? (last ?? (hasHosts ? "both" : "required")) : "required";
  const mode = given ?? unset;
  return mode === "both" ? { mode, note: STILL_BOTH } : { mode };
}
