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
  | { readonly mode: IdentityMode; readonly note?: string; readonly warning?: string }
  | { readonly error: string };

const NO_SECRET =
  "p2p:identitySecret is not set, so nodes have no identities: a copy of one host's disk can act as any node, " +
  "also after that host is retired (see docs/security/identity.md)";

const NO_PATHS =
  "p2p:identitySecret has no effect without the path forwarders: set p2p:paths.enabled to true";

const STILL_BOTH =
  "p2p:identity is both: p2p:fleetSecret is still on every host, and retiring a host does not revoke that; " +
  "when fleet status names no node without a certificate, set p2p:identity to required";

export function decideMode(given: IdentityMode | null, conditions: ModeConditions): ModeDecision {
  const { hasIdentitySecret, hasFleetSecret, hasPaths, last, hasHosts } = conditions;
  if (given === null && last !== undefined && !(hasIdentitySecret && hasPaths)) {
    const missing = hasIdentitySecret ? "p2p:paths is off" : "p2p:identitySecret is gone";
    return {
      error: `p2p:identity: the fleet runs at ${last}, but ${missing}; restore it, or set p2p:identity to off`,
    };
  }
  if (!hasIdentitySecret) return { mode: "off", note: NO_SECRET };
  if (given === "off") return { mode: "off" };
  if (!hasPaths) return { mode: "off", warning: NO_PATHS };
  // Running hosts know only the fleet's secret until each has been changed.
  const unset = hasFleetSecret ? (last ?? (hasHosts ? "both" : "required")) : "required";
  const mode = given ?? unset;
  return mode === "both" ? { mode, note: STILL_BOTH } : { mode };
}
