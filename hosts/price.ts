/** Parses and formats a host's hourly price in the inventory. */

export const PRICE_KEY = "cost_per_hour";

/** This currency applies if a price does not name one. */
export const DEFAULT_CURRENCY = "USD";

export interface WrittenPrice {
  readonly perHour: number;
  /** The ISO 4217 code; undefined if the text names none. */
  readonly currency: string | undefined;
}

const SYMBOLS: Readonly<Record<string, string>> = { $: "USD", "€": "EUR", "£": "GBP" };
const PRICE =
  /^([$\u20ac\u00a3])? ?(\d{1,6}(?:\.\d{0,20})?|\.\d{1,20}) ?([$\u20ac\u00a3]|[a-z]{3})?$/i;

let currencies: ReadonlySet<string> | undefined;

export function isCurrency(code: string): boolean {
  currencies ??= new Set(Intl.supportedValuesOf("currency"));
  return currencies.has(code);
}

/** Reads `0.35`, `$0.35` or `0.012 EUR`; undefined for anything else. */
export function readPrice(value: unknown): WrittenPrice | undefined {
  const [, before, amount, after] = PRICE.exec(typeof value === "string" ? value.trim() : "") ?? [];
  if (amount === undefined || (before !== undefined && after !== undefined)) return undefined;
  const unit = before ?? after?.toUpperCase();
  if (unit === undefined) return { perHour: Number(amount), currency: undefined };
  const currency = SYMBOLS[unit] ?? unit;
  return isCurrency(currency) ? { perHour: Number(amount), currency } : undefined;
}

/** Formats a price with four decimals at most, so that a provider's rounding errors cause no diff. */
export function priceText({ perHour, currency }: WrittenPrice): string {
  const amount = Number(perHour.toFixed(4));
  return currency === undefined ? `${amount}` : `${amount} ${currency}`;
}
