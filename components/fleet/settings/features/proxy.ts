/** `p2p:proxy` and `p2p:noProxy` say which proxy hosts use, and for which addresses. */

import * as z from "zod";
import { encodeLogin, splitLogins } from "../../../../hosts/logins";
import { PROXY_EXPECTED, readProxy } from "../../../../hosts/proxy";
import { optional, text } from "../kinds";

const isProxy = (value: string): boolean =>
  readProxy(splitLogins(encodeLogin(value)).text) !== undefined;

const EXCEPTIONS = "domains, addresses and ranges, separated by commas";

export const proxySettings = {
  proxy: optional(z.string(PROXY_EXPECTED).refine(isProxy, PROXY_EXPECTED)).meta({
    description:
      "HTTP proxy for the hosts' downloads, tailscaled and the forwarder, or `none`; with a login, set it with `--secret`: [docs/network/proxies.md](docs/network/proxies.md).",
    unset: "each host's own",
  }),
  noProxy: z
    .preprocess(
      (value) => (Array.isArray(value) ? value.join(",") : value),
      text(/^[\w\s.,:/*-]*$/, EXCEPTIONS).refine((value) => !value.includes("//"), EXCEPTIONS),
    )
    .transform((words): readonly string[] => words.split(/[\s,]+/).filter(Boolean))
    .prefault("")
    .meta({
      description:
        "Domains, addresses and ranges that hosts reach without their proxy, besides loopback and the fleet.",
    }),
};
