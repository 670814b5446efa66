/** Knows the addresses and ranges of a policy. Pure. */

import { parseRange } from "../../../shared/addressRanges";

/** Tailscale gives every device an address in each of these. */
export const TAILNET_RANGES: readonly string[] = ["100.64.0.0/10", "fd7a:115c:a1e0::/48"];

export const isPolicyRange = (text: string): boolean => parseRange(text) !== undefined;
