/** `p2p:tailnet` joins every host to a tailnet. */

import * as z from "zod";
import {
  checksums,
  choice,
  count,
  feature,
  flag,
  mapping,
  optional,
  orAbsent,
  patterns,
  text,
  texts,
} from "../kinds";

const keyClass = mapping({ days: count(90, 90), ephemeral: flag(false) });

export const tailnet = feature({
  version: text(/^\d+\.\d+\.\d+$/, "a version such as 1.106.7").meta({
    description: "Version of tailscale and tailscaled.",
  }),
  sha256: checksums.meta({
    description:
      "Checksum of the vendor's static archive by machine type. Hosts download it from the vendor, or from your mirror if `p2p:mirror` is set.",
  }),
  loginServer: optional(text(/^https?:\/\/[^\s/@]+$/, "a URL without a path or a login")).meta({
    description: "URL of another control server.",
    unset: "Tailscale's",
  }),
  keyMinutes: count(30, 1440).meta({
    description: "Lifetime of the single-use key with which a host joins.",
  }),
  tagHosts: z.preprocess(orAbsent, patterns.optional()).meta({
    description:
      "Host patterns (`lambda-*,h2`). Where you have joined such a host yourself, its device is logged in again with the fleet's tags, which no run can undo.",
  }),
  policy: mapping({
    manage: flag(true).meta({
      description:
        "`false`: the policy is managed elsewhere. The run warns about rules that expose ports on a container's loopback interface.",
    }),
    base: optional(text(/./, "a path")).meta({
      description: "Path of your own policy file (HuJSON) that ours is merged into.",
      unset: "the current policy",
    }),
    existing: choice("refuse", "adopt", "overwrite").meta({
      description:
        "A policy that this stack did not write: `refuse` writes nothing, `adopt` merges into it, `overwrite` replaces it with `base`.",
    }),
    owners: texts(["autogroup:admin"]).meta({
      description: "Who may give the fleet's tags to a device.",
    }),
    ssh: mapping({
      from: texts([]).meta({
        description: "Who reaches SSH on the tagged hosts over the tailnet.",
        unset: "whom your own rules admit",
      }),
      users: texts(["autogroup:nonroot", "root"]).meta({
        description: "Login names for Tailscale SSH.",
      }),
    }).prefault({}),
  })
    .prefault({})
    .transform(({ ssh, ...policy }) => ({ ...policy, sshFrom: ssh.from, sshUsers: ssh.users })),
  classes: z
    .preprocess(
      orAbsent,
      z
        .record(
          z.string().regex(/^[a-z][a-z0-9-]*$/, "names of lower case letters, digits and hyphens"),
          keyClass,
          "a mapping",
        )
        .prefault({}),
    )
    .meta({
      description:
        "Reusable auth keys for start scripts, one for each name: `<name>: {days: 90, ephemeral: false}`.",
      unset: "none",
    }),
  dns: mapping({
    magicDns: flag(true),
    nameservers: texts([]),
    searchPaths: texts([]),
    overrideLocalDns: flag(false),
  })
    .optional()
    .transform((dns) => dns ?? null)
    .meta({
      description:
        "`magicDns`, `nameservers`, `searchPaths`, `overrideLocalDns`. The next `up` reverts an edit in the console.",
      unset: "not managed",
    }),
});

export type TailnetSettings = NonNullable<z.output<typeof tailnet>>;

export const tailnetSettings = {
  tailnet: tailnet.meta({
    description:
      "Joins every host to a tailnet: [docs/network/tailnet.md](docs/network/tailnet.md).",
    unset: "off",
  }),
};
