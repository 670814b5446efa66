/** Reads the hourly prices in the providers' lists, and decides what is written for them. Pure. */

import { type Host } from "../../hosts/checkedInventory";
import {
  DEFAULT_CURRENCY,
  PRICE_KEY,
  priceText,
  readPrice,
  type WrittenPrice,
} from "../../hosts/price";
import { findProvider, type ProviderName } from "../../hosts/providers";
import { at, type Instance, textAt } from "./instance";

/** Hetzner's prices are in the account's currency, which its list does not name. */
export const HETZNER_CURRENCY = "EUR";

/** Returns the list price before tax. A server type has one price for each location. */
function hetznerPrice(item: unknown): number {
  const location =
    textAt(item, "location", "name") || textAt(item, "datacenter", "location", "name");
  const prices = at(item, "server_type", "prices");
  const here = (Array.isArray(prices) ? (prices as unknown[]) : []).find(
    (price) => textAt(price, "location") === location,
  );
  return Number(textAt(here, "price_hourly", "net"));
}

/** Each reader gives the price of the whole machine. The lists of Vultr, AWS and Nebius have no prices. */
const READERS: Readonly<Partial<Record<ProviderName, (item: unknown) => number>>> = {
  // Dollars, with storage.
  vast: (item) => Number(textAt(item, "dph_total")),
  // Dollars. Version 1 of the API has the other two keys; the first of them includes savings plans.
  runpod: (item) =>
    Number(textAt(item, "cost")) ||
    Number(textAt(item, "adjustedCostPerHr")) ||
    Number(textAt(item, "costPerHr")),
  lambda: (item) => Number(textAt(item, "instance_type", "price_cents_per_hour")) / 100,
  hetzner: hetznerPrice,
};

/** Returns the entry's hourly price, or undefined if it has none. Nobody rents for nothing, so 0 is none. */
export function listedPrice(provider: ProviderName, item: unknown): number | undefined {
  const perHour = READERS[provider]?.(item) ?? 0;
  return readPrice(priceText({ perHour, currency: undefined }))?.perHour || undefined;
}

/**
 * Returns the currency of a list, or undefined if the provider's prices are always in dollars.
 * @param hosts those that the list has, and which so belong to its account
 * @param given the value of `--currency`
 */
export function currencyOfList(
  provider: ProviderName,
  hosts: readonly Host[],
  given: string | undefined,
): string | undefined {
  if (provider !== "hetzner") return undefined;
  return given ?? hosts.find(({ price }) => price?.currency)?.price?.currency ?? HETZNER_CURRENCY;
}

/**
 * Returns the price to write, or nothing if the file has it, or the list has none. The key holds the price of a running
 * machine, so it stays while a stopped one costs less.
 */
export function priceValues(
  provider: ProviderName,
  { perHour, state }: Instance,
  currency: string | undefined,
  present?: WrittenPrice,
): Readonly<Record<string, string>> {
  const isBilled = state === "stopped" ? findProvider(provider)?.billsStopped : state !== "gone";
  if (perHour === undefined || !isBilled) return {};
  // Hetzner lists what a new server of the type costs; an older one keeps the price at which it was ordered.
  if (provider === "hetzner" && present && present.perHour !== perHour) return {};
  const isSame =
    present?.perHour === perHour &&
    (present.currency ?? DEFAULT_CURRENCY) === (currency ?? DEFAULT_CURRENCY);
  return isSame ? {} : { [PRICE_KEY]: priceText({ perHour, currency }) };
}
