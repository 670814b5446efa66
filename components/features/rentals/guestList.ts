/** Which guests the fleet admits. Pure. */

import { type Inventory } from "../../../hosts/inventory";
import { isGone } from "../../../hosts/plan/action";
import { hashNumber } from "../../../hosts/plan/number";
import { type FleetPlan } from "../../../hosts/plan/types";
import { isGoneWord } from "../../../hosts/status";
import { type GuestsOutput } from "../../fleet/state/guests";

/** "guests" in the list of nodes; payload/forwarder/auth/guests.py reads it. */
export interface GuestsHead {
  readonly generation: number;
  readonly issuers: readonly string[];
  readonly retired: readonly number[];
}

/** @returns undefined if no guest is admitted */
export function guestsHead(guests: GuestsOutput | undefined): GuestsHead | undefined {
  const issuers = Object.values(guests?.issuers ?? {}).sort();
  if (guests === undefined || issuers.length === 0) return undefined;
  return { generation: guests.generation, issuers, retired: guests.retired };
}

interface Hosts {
  readonly plan: FleetPlan;
  readonly inventory: Pick<Inventory, "fleet">;
}

export interface LastRun {
  /** Numbers of its nodes, by name. */
  readonly numbers: Readonly<Record<string, number>>;
  readonly guests?: GuestsOutput;
}

/**
 * Returns the numbers of hosts that are marked as gone, and of former members. A certificate from the time when such a
 * host was a guest never expires, so they are remembered until the generation changes.
 */
export function retiredNumbers(
  { plan, inventory }: Hosts,
  generation: number,
  last: LastRun,
): number[] {
  // As a guest, a host had the number of its name, whatever its p2p_number is.
  const numbersOf = (name: string, number: number | null) =>
    [hashNumber(name), number ?? []].flat();
  const hosts = [...plan.hosts.values()];
  // Also an entry that is refused because it has nothing but its status: a guest may have no address to log in to.
  const gone = hosts.filter(({ name }) =>
    isGoneWord(inventory.fleet?.hosts.get(name)?.status.word ?? ""),
  );
  const members = hosts.filter(({ action }) => action === "deploy");
  const inUse = new Set(members.flatMap(({ name, number }) => numbersOf(name, number)));
  const retired = new Set([
    ...(last.guests?.generation === generation ? last.guests.retired : []),
    ...Object.entries(last.numbers).flatMap(([name, number]) => numbersOf(name, number)),
    ...gone.flatMap(({ name, number }) => numbersOf(name, number)),
  ]);
  return [...retired].filter((number) => !inUse.has(number)).sort((a, b) => a - b);
}

/**
 * Returns the issuers of voters that this run leaves alone, for maintenance or a typo, so that their guests stay.
 * @param root fingerprint of the current root certificate
 */
export function keptIssuers(
  plan: FleetPlan,
  root: string,
  last: GuestsOutput | undefined,
): Record<string, string> {
  const isKept = (voter: string): boolean => {
    const host = plan.hosts.get(voter);
    const isIdle = host?.action !== "deploy" && !isGone(host);
    return isIdle && plan.voters.declared.includes(voter);
  };
  const issuers = last?.root === root ? Object.entries(last.issuers) : [];
  return Object.fromEntries(issuers.filter(([voter]) => isKept(voter)));
}

const REPLACE =
  "replace the start scripts and keys in the providers' templates after this up: npx fleet outputs --format onstart, and onstart-env";

/**
 * Returns a warning if the start scripts in providers' templates have to be replaced, or no longer work.
 * @param isNew no script can have been made with the shared secret: the stack has never run, or required certificates
 */
export function templateWarning(
  now: GuestsOutput,
  last: GuestsOutput | undefined,
  isNew: boolean,
): string | undefined {
  if (now.client === null)
    return last?.client
      ? "p2p:selfProvisioning: no guest is admitted any more, because it is off"
      : undefined;
  if (last === undefined && isNew) return undefined;
  if (last !== undefined && last.root !== now.root)
    return `p2p:selfProvisioning: the new p2p:identitySecret ends all guests, start scripts and start keys; ${REPLACE}`;
  if (last === undefined || last.servesOldScripts)
    return `p2p:selfProvisioning: start scripts from before the fleet had certificates are refused, and unmanaged nodes that they started are cut off; ${REPLACE}`;
  return undefined;
}
