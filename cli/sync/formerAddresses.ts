/** Names the keys that an edit of the inventory has left at a host's former address. */

import { formerAddressRemarks } from "../../hosts/addressKeys";
import { parseInventory } from "../../hosts/document";

/**
 * Returns a remark for each such key.
 * @param text the edited file
 * @param moved hosts with their former addresses
 */
export function leftAtFormerAddresses(
  text: string,
  moved: readonly (readonly [host: string, address: string])[],
): string[] {
  if (moved.length === 0) return [];
  const root = parseInventory(text).document?.root;
  return moved.flatMap(([host, address]) => formerAddressRemarks(root, host, address));
}
