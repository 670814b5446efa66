/** Derives the DNS names of Cloudflare tunnels, and checks that Cloudflare can serve them. */

import { domainToASCII } from "node:url";

/** These settings determine the DNS name of a node's tunnel. */
export interface TunnelNaming {
  readonly zone: string;
  /** Is a template with the placeholders `{node}` and `{zone}`. */
  readonly hostname: string;
  /** Is the DNS label of the entry, the tunnel that all voters share. It is null if there is no such tunnel. */
  readonly entry: string | null;
  /** If set, requests need a service token, which the daemon itself does not send. @default null */
  readonly access?: object | null;
}

/** These limits are from RFC 1035, section 2.3.4. */
const MAX_LABEL = 63;
const MAX_NAME = 253;

/**
 * Returns the DNS name of a node's tunnel in lower case: from its `p2p_url` if that is in the zone, else from the
 * template.
 * @returns null for a `p2p_url` in another zone: that tunnel does not belong to this stack
 */
export function tunnelHostname(
  node: string,
  url: string | null,
  naming: TunnelNaming,
): string | null {
  if (url !== null) {
    const own = new URL(url).hostname.toLowerCase();
    return isInZone(own, naming.zone) ? own : null;
  }
  const text = naming.hostname.replaceAll("{node}", node).replaceAll("{zone}", naming.zone);
  return asciiName(text);
}

export function entryHostname({ entry, zone }: TunnelNaming): string | null {
  return entry === null ? null : asciiName(`${entry}.${zone}`);
}

/** Converts names outside ASCII to punycode. A name that cannot be converted is returned unchanged, for the message. */
function asciiName(text: string): string {
  const lower = text.toLowerCase().replace(/\.$/, "");
  return /^[\x21-\x7e]*$/.test(lower) ? lower : domainToASCII(lower) || lower;
}

export function isInZone(name: string, zone: string): boolean {
  return name === zone || name.endsWith(`.${zone}`);
}

/**
 * Returns why Cloudflare could not serve the name; undefined if it can. Universal SSL covers the zone and one level
 * below it (developers.cloudflare.com/ssl/edge-certificates/universal-ssl/limitations).
 */
export function whyUnusable(name: string, zone: string): string | undefined {
  if (!isInZone(name, zone)) return `is not in the zone ${zone}`;
  if (name === zone) return "is the zone itself";
  if (name.length > MAX_NAME) return `has ${name.length} characters, more than ${MAX_NAME}`;
  const labels = name.slice(0, -zone.length - 1).split(".");
  for (const label of labels) {
    if (label.length > MAX_LABEL)
      return `has a label of ${label.length} characters, more than ${MAX_LABEL}`;
    if (!/^[a-z0-9-]+$/.test(label))
      return `has the label ${JSON.stringify(label)}: only letters, digits and "-" can be in one`;
    if (label.startsWith("-") || label.endsWith("-"))
      return `has the label ${JSON.stringify(label)}: one cannot start or end with "-"`;
  }
  if (labels.length > 1)
    return `is ${labels.length} levels below the zone, and the certificate covers one`;
  return undefined;
}
