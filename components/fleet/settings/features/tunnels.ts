/** `p2p:cloudflare` gives every node a tunnel and a DNS name. */

import { domainToASCII } from "node:url";
import * as z from "zod";
import { entryHostname, whyUnusable } from "../../../../hosts/plan/tunnelNames";
import { isOlder } from "../../../shared/version";
import { choice, count, feature, flag, mapping, optional, text } from "../kinds";

/** Accounts, zones and records have IDs of this form. */
const id = text(/^[0-9a-f]{32}$/, "an id of 32 hexadecimal digits");
const sha256 = text(/^[0-9a-f]{64}$/, "a sha256 of 64 hexadecimal digits");

/** IDs of existing resources to adopt; null creates one. */
const adoption = mapping({
  tunnel: optional(z.uuid("a tunnel's id (a UUID)")),
  record: optional(id),
}).prefault({});
export type Adoption = Readonly<z.output<typeof adoption>>;

const RELEASE = /^\d{4}\.\d{1,2}\.\d+$/;
const CHECKSUMS = "the binary's checksum for x86_64, aarch64 or both";

/**
 * The first release whose connectors read their token from a file
 * (developers.cloudflare.com/tunnel, "Tunnel run parameters", `token-file`).
 */
const FIRST_WITH_TOKEN_FILE = "2025.4.0";

function hasTokenFile(version: string): boolean {
  // A text of another form is reported by the check of the format.
  return !RELEASE.test(version) || !isOlder(version, FIRST_WITH_TOKEN_FILE);
}

/** The zone's name is converted to lower case and ASCII (`xn--` for other letters). */
const zone = z.string("a DNS name").transform((name, context) => {
  const ascii = domainToASCII(name.replace(/\.$/, "").toLowerCase());
  if (/^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z0-9-]{2,}$/.test(ascii)) return ascii;
  context.addIssue({ code: "custom", message: "a DNS name such as example.com" });
  return z.NEVER;
});

const LABEL = "a label such as p2p, or false";

export const cloudflare = feature({
  accountId: id.meta({ description: "The account's id." }),
  zone: zone.meta({ description: "The zone's name." }),
  zoneId: optional(id).meta({ description: "The zone's id.", unset: "looked up" }),
  cloudflared: mapping(
    {
      version: text(RELEASE, "a release such as 2026.8.2").refine(
        hasTokenFile,
        `${FIRST_WITH_TOKEN_FILE} or newer: older ones have no --token-file`,
      ),
      sha256: mapping({ x86_64: sha256.optional(), aarch64: sha256.optional() }, CHECKSUMS).refine(
        (sums) => Object.keys(sums).length > 0,
        CHECKSUMS,
      ),
    },
    "version and sha256 of the release that hosts run",
  ).meta({
    description:
      "`version`, and `sha256` by machine type. Hosts download it from the vendor, or from your mirror if `p2p:mirror` is set.",
  }),
  hostname: text(/\{node\}/, "a template with {node} in it, such as {node}.{zone}")
    .default("{node}.{zone}")
    .meta({
      description: "Template of a node's name. A node's `p2p_url` in the zone overrides it.",
    }),
  entry: z
    .union([z.literal(false), z.string().min(1, LABEL)], LABEL)
    .default("p2p")
    .meta({
      description:
        "First part of the DNS name that the voters share (the entry); `false` for none.",
    }),
  access: flag(true).meta({
    description: "Only requests with the fleet's service token are accepted.",
  }),
  accessGeneration: count(1, 1_000_000).meta({
    description: "Raise this number to replace the service token.",
  }),
  accessOverlap: flag(true).meta({ description: "`false` drops old service tokens at once." }),
  accessDuration: text(/^[1-9]\d*h$/, "a duration in hours such as 8760h")
    .default("8760h")
    .meta({
      description: "How long a service token is valid. The run warns 30 days before it expires.",
    }),
  paths: choice("p2p", "all").meta({
    description:
      "`p2p` allows only the URL paths of the P2P protocol; `all` allows every path, also the daemon's admin requests.",
  }),
  protocol: choice("auto", "http2", "quic").meta({
    description:
      "`auto`, `http2` or `quic` between cloudflared and Cloudflare. With `auto`, containers use `http2`.",
  }),
  tokenGeneration: count(1, 1_000_000).meta({
    description: "A higher number gives every tunnel a new secret.",
  }),
  adopt: z.record(z.string(), adoption, "a mapping of nodes").default({}).meta({
    description:
      "`<node>: {tunnel, record}`: IDs of an existing tunnel and DNS record for the stack to take over.",
    unset: "none",
  }),
  adoptEntry: adoption.meta({
    description:
      "`{tunnel, record}`: IDs of an existing tunnel and DNS record to take over for the voters' shared name.",
    unset: "none",
  }),
}).transform((settings, context) => {
  if (settings === null) return null;
  const { access, accessGeneration, accessOverlap, accessDuration, ...rest } = settings;
  const entry = rest.entry === false ? null : rest.entry.toLowerCase();
  const name = entryHostname({ ...rest, entry });
  const why = name === null ? undefined : whyUnusable(name, rest.zone);
  if (why !== undefined) {
    const message = `a name that Cloudflare can serve (it ${why})`;
    context.addIssue({ code: "custom", path: ["entry"], message });
  }
  return {
    ...rest,
    entry,
    /** null: everyone who knows a name can reach the node. */
    access: access
      ? { generation: accessGeneration, overlap: accessOverlap, duration: accessDuration }
      : null,
  };
});

export type CloudflareSettings = NonNullable<z.output<typeof cloudflare>>;
export type AccessSettings = NonNullable<CloudflareSettings["access"]>;

export function adoptionOf(settings: CloudflareSettings, node: string): Adoption {
  return Object.hasOwn(settings.adopt, node)
    ? (settings.adopt[node] as Adoption)
    : { tunnel: null, record: null };
}

export const tunnelsSettings = {
  cloudflare: cloudflare.meta({
    description:
      "A tunnel and a DNS name for every node: [docs/network/tunnels.md](docs/network/tunnels.md).",
    unset: "off",
  }),
};
