/** Decides which hosts lose their device, tunnel and name in a run, even if nobody could stop their software. Pure. */

import { isGone } from "../../../hosts/plan/action";
import { type HostPlan } from "../../../hosts/plan/types";
import { matchesLimit } from "../common/limit";
import { type CommandDecision } from "../conditions/commandDecision";
import { OTHER_FLEET } from "../conditions/probe";

/** `later` means that this run has to leave the host alone. */
export type Revocation = "now" | "later" | "no";

export interface Departure {
  readonly name: string;
  /** This is undefined if the host was dropped from the inventory. */
  readonly host: HostPlan | undefined;
  /** The run's decision about uninstalling it. It is undefined if no uninstall is tried. */
  readonly removal: CommandDecision | undefined;
  /** It is retired, and this run has not found it clean. */
  readonly mayStillRun: boolean;
}

export interface RevocationRules {
  readonly limit: readonly string[];
  /** The fleet has forwarders, so its nodes have certificates. */
  readonly hasIdentity: boolean;
  /** The run changes no host. */
  readonly isHeld: boolean;
  /** Voters that the stack with the voters still has; empty in that stack itself. */
  readonly votersElsewhere: readonly string[];
}

export function revocationOf(departure: Departure, rules: RevocationRules): Revocation {
  const { name, host, removal, mayStillRun } = departure;
  if (!isGone(host) || !(rules.hasIdentity || mayStillRun)) return "no";
  if (rules.isHeld || !matchesLimit(name, rules.limit) || rules.votersElsewhere.includes(name))
    return "later";
  // A host could lie about belonging to another fleet, so that claim must not delay its revocation.
  if (removal?.kind !== "waiting" || removal.code === OTHER_FLEET.code) return "now";
  if (removal.cause === "limited") return "later";
  // With an identity it is out of the fleet anyway, and a compromised host must not be able to delay the rest.
  return !rules.hasIdentity && ["held", "deferred"].includes(removal.cause) ? "later" : "now";
}
