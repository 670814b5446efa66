/** Defines a restart that belongs to a change of voters, and makes the check just before it. */

import { type Facts } from "../../host/facts";
import { type ProbeAgain } from "../../host/probe/types";
import { isAlive } from "./quorum";

export interface VoterStep {
  /** Steps run one at a time, lowest first. After one that did not succeed, the rest are held. */
  readonly position: number;
  /** Voters that grant the lease during this restart, or after it if the leader restarts. */
  readonly granting: readonly string[];
  /** How many of them must be alive. */
  readonly needed: number;
}

/**
 * Replaces the quorum check of a normal restart, which only knows the new voters.
 * @returns why the host must not restart now; undefined if it may
 */
export async function whyNotStep(
  { granting, needed }: VoterStep,
  probe: ProbeAgain,
): Promise<string | undefined> {
  if (needed === 0) return undefined;
  const downOf = async (names: readonly string[]): Promise<string[]> => {
    const facts = await probe(names);
    return names.filter((name) => !votes(name, facts.get(name)));
  };
  const isEnough = (down: readonly string[]): boolean => granting.length - down.length >= needed;
  const silent = await downOf(granting);
  // A busy host may miss one probe.
  const down = isEnough(silent) ? silent : await downOf(silent);
  if (isEnough(down)) return undefined;
  return `the change of voters needs ${needed} of ${granting.join(", ")} for this restart (down: ${down.join(", ")}); P2P_ALLOW_QUORUM_LOSS=true overrides this for one run`;
}

/**
 * Returns whether a voter grants the lease. A new one that has returned to its former release is alive, but refuses it.
 */
function votes(name: string, facts: Facts | undefined): boolean {
  const status = facts?.status;
  return isAlive(name, facts) && (status?.error !== null || status.voters.includes(name));
}
