import { UsageError } from "../terminal/usageError";

/**
 * Parses an option's number.
 * @throws UsageError if it is not a number of at least 1
 */
export function positive(option: string, text: string): number {
  const number = Number(text);
  if (Number.isInteger(number) && number > 0) return number;
  throw new UsageError(`${option}: expected a positive integer, got ${text}`);
}
