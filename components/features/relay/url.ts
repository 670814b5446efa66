/** Checks that the URL of the user's own broker has a login, and is encrypted or in a private network. */

import { isIP } from "node:net";
import { isLoopback } from "../../../hosts/checkedInventory";
import { isPrivate } from "../../../hosts/plan/addresses";

/** Each broker's URL schemes, and whether they are encrypted. */
const SCHEMES = {
  nats: { "nats:": false, "tls:": true },
  redis: { "redis:": false, "rediss:": true },
  rabbitmq: { "amqp:": false, "amqps:": true },
} as const;

/** @returns a sentence without anything of the URL, which is a secret; undefined where it can be used */
export function whyUnusableUrl(kind: keyof typeof SCHEMES, text: string): string | undefined {
  const schemes: Readonly<Record<string, boolean>> = SCHEMES[kind];
  const url = URL.canParse(text) ? new URL(text) : null;
  const isEncrypted = url === null ? undefined : schemes[url.protocol];
  const known = Object.keys(schemes).map((scheme) => `${scheme}//`);
  if (url === null || url.hostname === "" || isEncrypted === undefined)
    return `p2p:relayUrl: expected a URL that begins with ${known.join(" or ")}`;
  if (url.username === "" && url.password === "")
    return "p2p:relayUrl: expected a user and password, or a token, before the host's name";
  const host = url.hostname.replace(/^\[|\]$/g, "");
  if (!isEncrypted && !(isIP(host) > 0 && (isPrivate(host) || isLoopback(host))))
    return `p2p:relayUrl: is not encrypted, which is only for an address in a private network: use ${known[1]}`;
  return undefined;
}
