/** Compares the addresses and ranges of a policy. Pure. */

import { BlockList, isIP } from "node:net";

/** Tailscale gives every device an address in each of these. */
export const TAILNET_RANGES: readonly string[] = ["100.64.0.0/10", "fd7a:115c:a1e0::/48"];

/** Reads an address, a CIDR range, or two addresses with a hyphen between them. */
function parseRange(text: string) {
  const [, first = "", bits, last] =
    /^([^/-]+)(?:\/(\d+)|-(.+))?$/.exec(text.replace(/[[\]]/g, "")) ?? [];
  const version = isIP(first);
  const width = version === 4 ? 32 : 128;
  const prefix = Number(bits ?? width);
  if (version === 0 || prefix > width || (last && isIP(last) !== version)) return undefined;
  return { first, last, prefix, family: version === 4 ? "ipv4" : "ipv6" } as const;
}

export const isPolicyRange = (text: string): boolean => parseRange(text) !== undefined;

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
      // The range ends before it begins, which Tailscale refuses too.
      return false;
    }
  return list.check(inner.first, inner.family);
}

export const overlaps = (one: string, other: string): boolean =>
  contains(one, other) || contains(other, one);
