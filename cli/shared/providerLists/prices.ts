/** Reads the hourly prices in the providers' lists, and decides what is written for them. Pure. */

import { type Host } from "../../../hosts/checkedInventory";
import {
  DEFAULT_CURRENCY,
  PRICE_KEY,
  priceText,
  readPrice,
  type WrittenPrice,
} from "../../../hosts/price";
import { type ProviderName, PROVIDERS } from "../../../hosts/providers";
import { type Instance } from "../../../hosts/providers/instance";

/** Returns the entry's hourly price, or undefined if it has none. Nobody rents for nothing, so 0 is none. */
export function listedPrice(provider: ProviderName, item: unknown): number | undefined {
  const perHour = PROVIDERS[provider].price?.read(item) ?? 0;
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
  const usual = PROVIDERS[provider].price?.usualCurrency;
  if (usual === undefined) return undefined;
  return given ?? hosts.find(({ price }) => price?.currency)?.price?.currency ?? usual;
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
  const { billsStopped, price } = PROVIDERS[provider];
  const isBilled = state === "stopped" ? billsStopped : state !== "gone";
  if (perHour === undefined || !isBilled) return {};
  if (price?.isOfNewMachines && present && present.perHour !== perHour) return {};
  const isSame =
    present?.perHour === perHour &&
    (present.currency ?? DEFAULT_CURRENCY) === (currency ?? DEFAULT_CURRENCY);
  return isSame ? {} : { [PRICE_KEY]: priceText({ perHour, currency }) };
}
