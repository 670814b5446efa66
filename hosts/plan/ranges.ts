/** Validates and normalizes the IP addresses and CIDR ranges of firewall rules. */

import { isIP } from "node:net";
import { canonicalIPv6, mappedIPv4 } from "../fields";

/**
 * Returns whether the text is an address, or a range with a prefix length of at least 1. A range of all addresses would
 * turn the firewall off.
 */
export function isRange(text: string): boolean {
  const [address = "", length, ...rest] = text.split("/");
  const family = isIP(address);
  if (family === 0 || rest.length > 0 || address.includes("%")) return false;
  if (mappedIPv4(address) !== undefined) return false;
  if (length === undefined) return true;
  const bits = family === 4 ? 32 : 128;
  return /^[1-9]\d{0,2}$/.test(length) && Number(length) <= bits;
}

/** Normalizes a range for rules, because not every tool reads spellings such as `2001:db8::192.0.2.1`. */
export function plainRange(range: string): string {
  const [address = "", length] = range.split("/");
  const plain = canonicalIPv6(address) ?? address;
  return length === undefined ? plain : `${plain}/${length}`;
}
