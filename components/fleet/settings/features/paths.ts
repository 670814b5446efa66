/** `p2p:paths` gives every node a loopback address, which is reached over whatever path works. */

import * as z from "zod";
import { count, mapping, optional, orAbsent, seconds, text } from "../kinds";
import { type Fail } from "../readSetting";

const port = (fallback: number) => count(fallback, 65_535, "a TCP port");
const FILE = "an absolute path on the hosts";

const enabled = z.union([z.boolean(), z.literal("auto")], "true or false").default(true);

export const paths = mapping({
  enabled: z.preprocess(orAbsent, enabled).meta({
    description:
      "`false` does without forwarders and certificates, as during a takeover. `auto` means `true`.",
  }),
  inboundPort: port(8779).meta({
    description: "Port on which a forwarder accepts connections from other hosts.",
  }),
  adminPort: port(8778).meta({ description: "Loopback port of its status API." }),
  socks: text(/^[^\s:]+:\d{1,5}$/, "host:port")
    .prefault("127.0.0.1:1055")
    .meta({ description: "The tailnet's SOCKS5 proxy where there is no TUN device." }),
  caFile: optional(text(/^\//, FILE)).meta({
    description: "File on the hosts with additional CA certificates for tunnels.",
    unset: "the system's",
  }),
  probeSeconds: seconds(5, 0.1, 600).meta({
    description: "Time between two probes of the active path of a voter or relay.",
  }),
  standbySeconds: seconds(10, 0.1, 600).meta({
    description: "Time between two probes of its other paths.",
  }),
  timeoutSeconds: seconds(3, 0.1, 600).meta({
    description: "Time after which a connection or a probe counts as a miss.",
  }),
  misses: count(2, 100).meta({
    description: "Consecutive misses after which a path counts as down.",
  }),
  returns: count(3, 100).meta({
    description: "Consecutive successful probes after which it counts as up.",
  }),
  settleSeconds: seconds(60, 0, 3600).meta({
    description: "Time without a miss before a path that was down is preferred again.",
  }),
}).prefault({});

type Given = z.output<typeof paths>;
export type PathsSettings = Omit<Given, "enabled">;

/** Returns the forwarders' settings, or null if they are turned off. */
export function activePaths({ enabled, ...settings }: Given, fail: Fail): PathsSettings | null {
  if (settings.inboundPort === settings.adminPort)
    fail("paths.adminPort", "another port than inboundPort", settings.adminPort);
  return enabled === false ? null : settings;
}

export const pathsSettings = {
  paths: paths.meta({
    description:
      "Forwarders that fail over between the paths to each node: [docs/network/paths.md](docs/network/paths.md).",
    unset: "on",
  }),
};
