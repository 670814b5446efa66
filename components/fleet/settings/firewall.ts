/**
 * `p2p:firewall` says who may reach the daemons. It is on by default, because their API accepts requests that change
 * state.
 */

import { isIP } from "node:net";
import * as z from "zod";
import { mappedIPv4 } from "../../../hosts/fields";
import { FIREWALL_ON, type FirewallSettings } from "../../../hosts/plan/firewall";
import { isRange, plainRange } from "../../../hosts/plan/ranges";
import { flag, isTurnedOff, mapping, orAbsent } from "./kinds";

const RANGE = "an IPv4 or IPv6 address, or a range such as 192.0.2.0/24";
const RANGES = "a list of IPv4 or IPv6 addresses or ranges such as 192.0.2.0/24";

const ranges = z
  .array(
    z.string(RANGE).refine(isRange, { error: ({ input }) => wantedFor(String(input)) }),
    RANGES,
  )
  .default([])
  .transform((all) => [...new Set(all.map(plainRange))].sort());

const off = z.literal(["off", "false", false]);

const ownRule = z.union(
  [off.transform(() => "off" as const), mapping({ allow: ranges })],
  "off or a mapping with allow",
);

const keys = {
  enabled: flag(true).meta({ description: "`false`: no rule of ours on any host." }),
  allow: ranges.meta({
    description: "Addresses and ranges beside the fleet's own that may reach the daemons.",
    unset: "none",
  }),
  hosts: z
    .preprocess(orAbsent, z.record(z.string(), ownRule, "a mapping of host names").default({}))
    .meta({
      description: "`<host>`: `off`, or `{allow}`, a list that holds there instead.",
      unset: "none",
    }),
};

export const firewall = z
  .preprocess(
    (value) => (isTurnedOff(value) ? "off" : value),
    z.union(
      [
        z.literal(["on", "true", true]).transform((): FirewallSettings => FIREWALL_ON),
        off.transform(() => null),
        mapping(keys).transform(({ allow, hosts }): FirewallSettings => ({ allow, hosts })),
      ],
      "on, off or a mapping",
    ),
  )
  .prefault("on");

/** Says what was expected instead of a range that rules cannot contain. */
function wantedFor(text: string): string {
  const [address = "", length = ""] = text.split("/");
  if (mappedIPv4(address) !== undefined)
    return "the IPv4 address itself: its IPv6-mapped form matches no packet";
  if (isIP(address) !== 0 && /^0+$/.test(length))
    return "a smaller range (`p2p:firewall: off` allows all addresses)";
  return RANGE;
}
