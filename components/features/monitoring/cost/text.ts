/** Prices and costs in words, for the terminal and the page. */

import { PRICE_KEY } from "../../../../hosts/price";
import { hostList } from "../../../shared/hostList";
import { type CostSum, type FleetCost, type Price, UNUSED_KINDS, type UnusedKind } from "./cost";

export const PRICE_REMEDY = `run fleet sync, or write ${PRICE_KEY} into the inventory`;

const UNUSED_NAMES: Readonly<Record<UnusedKind, string>> = {
  unreachable: "unreachable",
  broken: "broken",
  idle: "idle",
  notDeployed: "not deployed",
};

/** Number of names in one line; `--json` has all of them. */
const SHOWN_HOSTS = 6;

/** The formats by currency, cached because making one takes much longer than using it. */
const formats = new Map<string, Intl.NumberFormat>();

function money(amount: number, currency: string): string {
  const create = () => new Intl.NumberFormat("en", { style: "currency", currency });
  return formats.getOrInsertComputed(currency, create).format(amount);
}

const countOf = ({ length }: readonly string[]): string =>
  `${length} ${length === 1 ? "host" : "hosts"}`;

/** Returns a text such as `$8.40 a day`, or `unknown`. */
export function describePrice(price: Price | null): string {
  return price === null ? "unknown" : `${money(price.perHour * 24, price.currency)} a day`;
}

export function hasPrices({ hosts, unknown }: CostSum): boolean {
  return hosts.length > unknown.length;
}

/** Returns a text such as `$52.10 + €1.20 a day`. With an unknown price the sum is only a lower bound. */
export function describeSum(sum: CostSum): string {
  if (!hasPrices(sum)) return "unknown";
  const amounts = Object.entries(sum.perDay).map(([currency, amount]) => money(amount, currency));
  return `${sum.unknown.length > 0 ? "at least " : ""}${amounts.join(" + ")} a day`;
}

/** Returns the sum for each kind of unused machines that the fleet has. */
export function unusedSums({ unused }: FleetCost): { name: string; sum: CostSum }[] {
  const sums = UNUSED_KINDS.map((kind) => ({ name: UNUSED_NAMES[kind], sum: unused[kind] }));
  return sums.filter(({ sum }) => sum.hosts.length > 0);
}

/** Returns the total, then a line for each provider and each kind of unused machines; no lines without rentals. */
export function describeCost(cost: FleetCost): string[] {
  const { total, providers } = cost;
  if (total.hosts.length === 0) return [];
  if (!hasPrices(total)) return [`unknown: ${PRICE_REMEDY}`];
  const parts = [
    ...providers.map((sum) => ({ name: sum.provider, sum, who: countOf(sum.hosts) })),
    ...unusedSums(cost).map((part) => ({ ...part, who: hostList(part.sum.hosts, SHOWN_HOSTS) })),
  ];
  const width = Math.max(...parts.map(({ name }) => name.length));
  const unpriced = `price unknown for ${hostList(total.unknown, SHOWN_HOSTS)}: ${PRICE_REMEDY}`;
  return [
    `${describeSum(total)} for ${countOf(total.hosts)}`,
    ...parts.map(({ name, sum, who }) => `${name.padEnd(width)}  ${describeSum(sum)} (${who})`),
    ...(total.unknown.length > 0 ? [unpriced] : []),
  ];
}
