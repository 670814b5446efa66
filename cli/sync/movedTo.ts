/** Checks whether the inventory has a machine's current address. Pure. */

import { isIP } from "node:net";
import { type Host, isLoopback } from "../../hosts/checkedInventory";
import { canonicalIPv6 } from "../../hosts/fields";
import { isPrivate } from "../../hosts/plan/addresses";
import { type SshEndpoint, type Instance } from "../../hosts/providers/instance";

const canonical = (host: string): string => canonicalIPv6(host) ?? host.toLowerCase();

export function isAt({ ssh }: Host, { host, port }: SshEndpoint): boolean {
  return canonical(ssh.host) === canonical(host) && (port === null || port === ssh.port);
}

/** Returns a gateway's name without its first part, which differs between gateways. */
const domainOf = (name: string): string => name.toLowerCase().replace(/^[^.]*\./, "");

/**
 * Returns false if SSH uses the tailnet, a private network or a jump host, of which the provider's list knows nothing.
 */
export function usesPublicAddress({ ssh: { host, jump } }: Host): boolean {
  return jump === null && !isLoopback(host) && !isPrivate(host);
}

/**
 * Returns the host's new address and port, or undefined if the file is right, or uses the tailnet, a jump host or its
 * own name.
 */
export function movedTo(
  host: Host,
  { endpoints }: Instance,
): Readonly<Record<string, string>> | undefined {
  const { host: now, port, userInHost } = host.ssh;
  if (!usesPublicAddress(host)) return undefined;
  const corrected = endpoints.flatMap((one) =>
    one.otherPort ? { ...one, port: one.otherPort } : [],
  );
  if ([...endpoints, ...corrected].some((one) => isAt(host, one))) return undefined;
  const isName = now !== "" && isIP(now) === 0;
  const alike = endpoints.find((one) =>
    isName ? domainOf(one.host) === domainOf(now) : isIP(one.host) !== 0,
  );
  const next = alike ?? (isName ? undefined : endpoints[0]);
  if (next === undefined) return undefined;
  const user = userInHost === undefined ? "" : `${userInHost}@`;
  const isSameHost = canonical(now) === canonical(next.host);
  return {
    ...(isSameHost ? {} : { ssh_host: `${user}${next.host}` }),
    ...(isSameHost || canonical(host.publicHost ?? next.host) !== canonical(now)
      ? {}
      : { p2p_public_host: next.host }),
    ...(next.port === null || next.port === port ? {} : { ssh_port: `${next.port}` }),
  };
}

/** Returns whether SSH takes another path, and `p2p_public_host` is not the address that the provider lists. */
export function hasOtherPublicHost(host: Host, { endpoints }: Instance): boolean {
  const address = host.publicHost ?? "";
  if (usesPublicAddress(host) || isIP(address) === 0 || isPrivate(address)) return false;
  const listed = endpoints.filter((one) => isIP(one.host) === isIP(address));
  return listed.length > 0 && listed.every((one) => canonical(one.host) !== canonical(address));
}
