/** Names the hosts behind the loopback addresses at which daemons reach each other. Pure. */

import { loopbackAddress } from "../../../hosts/plan/number";
import { type FleetPlan } from "../../../hosts/plan/types";

/**
 * Says which host has each loopback address.
 * @param former has the numbers of an earlier plan, whose hosts may have left since
 */
export function loopbacksOf(
  plan: FleetPlan,
  former: Readonly<Record<string, number | null>> = {},
): Record<string, string> {
  return Object.fromEntries(
    [...Object.entries(former), ...Object.entries(numbersOf(plan))].flatMap(([name, number]) =>
      number === null ? [] : [[loopbackAddress(number), name]],
    ),
  );
}

export const numbersOf = ({ hosts }: FleetPlan): Record<string, number | null> =>
  Object.fromEntries([...hosts.values()].map(({ name, number }) => [name, number]));

/** Puts its host's name beside each loopback address in a text. */
export const withHostNames = (text: string, loopbacks: Readonly<Record<string, string>>): string =>
  text.replace(/\b(127(?:\.\d+){3})(:\d+)?/g, (address, ip: string) =>
    loopbacks[ip] === undefined ? address : `${address} (${loopbacks[ip]})`,
  );
