/** Defines what the stack's outputs say about each host. */

import * as z from "zod";
import { type ShownAction } from "../../../hosts/plan/selfManaged";
import { type Machine } from "../../host/machine";
import { number, orNull, type Stored, text, textOrNull, texts, trueOrAbsent, word } from "./fields";

const device = z.object({
  name: textOrNull.describe("The device's MagicDNS name."),
  addresses: texts.default([]),
  tags: texts.default([]),
  keyExpiry: textOrNull.describe("Null if the key does not expire, as for every tagged device."),
});
export type DeviceOutput = Stored<typeof device>;
const tailnet = device.nullish().describe("The host's device. It is omitted without a tailnet.");

const machine = z.object({
  init: word<Machine["init"]>(),
  tun: z.boolean(),
  tailnetFolder: textOrNull,
  tailnet: orNull(z.object({ ours: z.boolean(), backend: textOrNull })),
  hasRentingKey: z.boolean().optional(),
  ownTailscaled: z.object({ userspace: z.boolean(), socks: textOrNull }).nullish(),
} satisfies Record<keyof Machine, z.ZodType>);

const folder = z.object({
  digest: text,
  since: text.describe("The time of the run that first made this digest, in ISO 8601."),
  /** Without forwarders, nothing else can tell. */
  confirmed: trueOrAbsent.describe("A person has said that this folder is installed."),
});
export type FolderOutput = Stored<typeof folder>;

export const hostOutput = z.object({
  action: word<ShownAction>().default("deploy"),
  provider: text.default("unknown"),
  state: text.default("").describe("The outcome of the last run; see docs/operate/runs.md."),
  detail: text.default(""),
  release: textOrNull.describe("The digest of the release that was last seen healthy, if known."),
  commit: text.nullish().describe("The commit that it was last seen to run. Added in 0.6.0."),
  machine: orNull(machine).describe("What the last probe found; null if there has been none."),
  deployed: z.boolean().optional().describe("Whether an unhealthy host still has our daemon."),
  vanished: trueOrAbsent.describe(
    "Its entry seems to be missing by mistake, so it keeps its access. Added in 0.14.0.",
  ),
  uninstalledAt: text
    .nullish()
    .describe("The SSH address at which a retired host was found clean. Added in 0.10.0."),
  secretVariables: texts
    .optional()
    .describe("The names of those that it has got. Added in 0.15.0."),
  folder: folder.optional().describe("The install folder of a self-managed host."),
  tailnet,
});
export type HostOutput = Stored<typeof hostOutput>;

const route = z.object({
  path: word<"tailscale" | "cloudflare" | "direct">(),
  address: text.describe("`host:port`, or an https URL."),
});
export type Route = Stored<typeof route>;

/** Says how other nodes reach one node. */
export const discoveryNode = z.object({
  number,
  loopback: text.describe("Its address on every host that has a forwarder."),
  tailscale_ip: textOrNull.describe("Its tailnet address in the inventory."),
  p2p_url: textOrNull.describe("The URL of its own tunnel."),
  direct: textOrNull.describe("Its public address. A container has one only with a mapped port."),
  direct_port: orNull(number).describe("The port that is mapped to the forwarder, if any."),
  methods: orNull(texts).describe("Its own order of paths, or null if it uses the fleet's."),
  paths: z.array(route).default([]).describe("The paths to it, in the order of preference."),
  tailnet,
});
export type DiscoveryNode = Stored<typeof discoveryNode>;

const since = text.describe("A time in ISO 8601.");

/** Says since when and why a host is pending. */
export const debt = z.object({ since, why: text });
export type Debt = Stored<typeof debt>;

/** Says which number a node had, and when the node left. */
export const leftNumber = z.object({ node: text, number, since });
export type LeftNumber = Stored<typeof leftNumber>;
