/** Compares IP addresses and their ranges. Pure. */

import { BlockList, isIP } from "node:net";

/** Reads an address, a CIDR range, or two addresses with a hyphen between them. */
export function parseRange(text: string) {
  const [, first = "", bits, last] =
    /^([^/-]+)(?:\/(\d+)|-(.+))?$/.exec(text.replace(/[[\]]/g, "")) ?? [];
  const version = isIP(first);
  const width = version === 4 ? 32 : 128;
  const prefix = Number(bits ?? width);
  if (version === 0 || prefix > width || (last && isIP(last) !== version)) return undefined;
  return { first, last, prefix, family: version === 4 ? "ipv4" : "ipv6" } as const;
}

/** Returns whether `range` fully contains `candidate`, which is an address or a CIDR range. */
export function contains(range: string, candidate: string): boolean {
  const [outer, inner] = [parseRange(range), parseRange(candidate)];
  if (!outer || outer.family !== inner?.family || outer.prefix > inner.prefix) return false;
  const list = new BlockList();
  if (!outer.last) list.addSubnet(outer.first, outer.prefix, outer.family);
  else
    try {
      list.addRange(outer.first, outer.last, outer.family);
    } catch {
      // The range ends before it begins.
      return false;
    }
  return list.check(inner.first, inner.family);
}

export const overlaps = (one: string, other: string): boolean =>
  contains(one, other) || contains(other, one);
