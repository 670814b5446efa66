/**
 * Checks node numbers. A node's number is its address on every host, and daemons remember addresses of nodes that have
 * left.
 */

import { type FleetPlan } from "../../../../hosts/plan/types";
import { type LeftNumber } from "../hosts";

export type { LeftNumber };

/** A number stays unused for longer than daemons remember a peer, even if some of them are down for weeks. */
export const REST_DAYS = 14;

/** Numbers of earlier runs. */
export interface KnownNumbers {
  /** The numbers of the last run's nodes, by name. */
  readonly numbers: Readonly<Record<string, number>>;
  /** The numbers of nodes that left before the last run, oldest first. */
  readonly leftNumbers: readonly LeftNumber[];
}

/** Returns an error for each number that is or was another node's, sorted by name. */
export function reusedNumbers(
  plan: FleetPlan,
  { numbers, leftNumbers }: KnownNumbers,
  now: string,
): string[] {
  const before = new Map<number, { node: string; until: string }>();
  for (const { node, number, since } of resting(leftNumbers, now))
    before.set(number, { node, until: `until ${since.slice(0, 10)}` });
  for (const [node, number] of Object.entries(numbers))
    before.set(number, { node, until: "in the last run" });
  return [...plan.hosts.values()].flatMap(({ name, number, action }) => {
    const owner = number === null ? undefined : before.get(number);
    if (action !== "deploy" || owner === undefined || owner.node === name) return [];
    return [
      `hosts.${name}: number ${number} was ${owner.node}'s ${owner.until}, and daemons may still know ${owner.node} by it; ` +
        `choose another p2p_number, or wait until it has been unused for ${REST_DAYS} days`,
    ];
  });
}

/** Returns the nodes that have left, the newest last, for the next run to remember. */
export function rememberLeft(
  plan: FleetPlan,
  { numbers, leftNumbers }: KnownNumbers,
  now: string,
): LeftNumber[] {
  const has = (node: string, number: number): boolean => {
    const host = plan.hosts.get(node);
    return host?.action === "deploy" && host.number === number;
  };
  const leaving = Object.entries(numbers).map(([node, number]) => ({ node, number, since: now }));
  return [...resting(leftNumbers, now), ...leaving].filter(
    ({ node, number }) => !has(node, number),
  );
}

function resting(left: readonly LeftNumber[], now: string): LeftNumber[] {
  const days = (since: string): number => (Date.parse(now) - Date.parse(since)) / 86_400_000;
  return left.filter(({ since }) => days(since) < REST_DAYS);
}
