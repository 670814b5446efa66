/**
 * Determines the addresses at which other nodes reach a host, and which network path they use: the tailnet, a
 * Cloudflare tunnel, the public address or a relay. `methods` is the inventory's name for the paths to try, in order.
 */

import { BlockList, isIP } from "node:net";
import { type CheckedInventory, type Host, isListed, isLoopback } from "../checkedInventory";
import { isTailnetIPv4, isTailnetIPv6 } from "../fields";
import { findProvider } from "../providers";
import {
  type Addresses,
  type DeployHostPlan,
  type PlannedPath,
  type PathKind,
  type NodePaths,
} from "./types";

export const NO_ADDRESSES: Addresses = { tailscale: null, cloudflare: null, direct: null };
export const NO_PATHS: NodePaths = { addresses: NO_ADDRESSES, planned: [] };

/** Returns whether heartbeats go through a relay. Either flag is enough, even if the other is false. */
export function isRelayed(host: Host): boolean {
  return host.natBlocked || host.forceRelay;
}

/** Names the inventory keys that put the host in relay mode. Returns null if it is not in relay mode. */
export function relayReason(host: Host): string | null {
  if (host.natBlocked && !host.forceRelay) return "nat_blocked";
  if (host.forceRelay && !host.natBlocked) return "force_relay_mode";
  return host.natBlocked ? "nat_blocked and force_relay_mode" : null;
}

/**
 * Returns the names and addresses that several hosts share for SSH. These are gateways, which forward no other port to
 * the hosts.
 */
export function sharedSshHosts(fleet: Pick<CheckedInventory, "hosts">): ReadonlySet<string> {
  const seen = new Set<string>();
  const gateways = new Set<string>();
  for (const host of fleet.hosts.values()) {
    const address = host.ssh.host.toLowerCase();
    (seen.has(address) ? gateways : seen).add(address);
  }
  return gateways;
}

/** No host can have an unspecified, multicast or reserved address (RFC 6890). */
const UNUSABLE = new BlockList();
UNUSABLE.addSubnet("0.0.0.0", 8, "ipv4");
UNUSABLE.addSubnet("224.0.0.0", 3, "ipv4");
UNUSABLE.addAddress("::", "ipv6");
UNUSABLE.addSubnet("ff00::", 8, "ipv6");

/** RFC 1918, carrier NAT, link-local and RFC 4193 addresses are not reachable from other sites. */
const PRIVATE = new BlockList();
PRIVATE.addSubnet("10.0.0.0", 8, "ipv4");
PRIVATE.addSubnet("100.64.0.0", 10, "ipv4");
PRIVATE.addSubnet("172.16.0.0", 12, "ipv4");
PRIVATE.addSubnet("192.168.0.0", 16, "ipv4");
PRIVATE.addSubnet("169.254.0.0", 16, "ipv4");
PRIVATE.addSubnet("fe80::", 10, "ipv6");
PRIVATE.addSubnet("fc00::", 7, "ipv6");

export function isPrivate(address: string): boolean {
  return isListed(address, PRIVATE);
}

/** Returns whether a provider's port mapping leads to the host's path forwarder. */
function hasPortMapping(host: Host, isForwarded: boolean): boolean {
  const { publicHost, publicPort, natBlocked } = host;
  return isForwarded && publicHost !== undefined && publicPort !== undefined && !natBlocked;
}

/** Returns the address at which other nodes can dial the host without a tailnet or tunnel, or null if it has none. */
function directAddress(
  host: Host,
  gateways: ReadonlySet<string>,
  isForwarded: boolean,
): string | null {
  // A container's daemon listens on loopback only, and a blocking NAT lets no connection in.
  if ((host.isContainer || isRelayed(host)) && !hasPortMapping(host, isForwarded)) return null;
  const address = host.publicHost ?? host.ssh.host;
  if (address === "" || isLoopback(address) || isListed(address, UNUSABLE)) return null;
  if (isTailnetIPv4(address) || isTailnetIPv6(address)) return null;
  if (gateways.has(address.toLowerCase()) && !hasPortMapping(host, isForwarded)) return null;
  if (host.publicHost !== undefined) return address;
  const isGateway = isIP(address) === 0 && findProvider(host.provider)?.container?.sshGateway;
  return isGateway || isPrivate(address) || host.ssh.jump !== null ? null : address;
}

/**
 * Returns the host's address on each network path.
 * @param gateways the SSH addresses that several hosts share
 * @param isForwarded whether nodes reach each other through the path forwarders
 */
export function addressesOf(
  host: Host,
  gateways: ReadonlySet<string>,
  isForwarded: boolean,
): Addresses {
  return {
    tailscale: host.tailnetAddress,
    cloudflare: host.url,
    direct: directAddress(host, gateways, isForwarded),
  };
}

/** Returns whether one of the methods leads to the node itself; a relay does not count. */
export function isRoutable(
  { addresses, planned }: NodePaths,
  methods: readonly PathKind[],
): boolean {
  return methods.some((method) => {
    if (method === "relay" || method === "none") return false;
    return addresses[method] !== null || (method !== "direct" && planned.includes(method));
  });
}

/** Returns the paths that lead to the node itself, in the order in which they are tried. */
export function pathsTo(host: DeployHostPlan, methods: readonly PathKind[]): (keyof Addresses)[] {
  return (host.methods ?? methods).filter((path): path is keyof Addresses =>
    isRoutable(host, [path]),
  );
}

const PATH_REASONS: Readonly<Record<keyof Addresses, string>> = {
  tailscale: "tailnet address",
  cloudflare: "p2p_url",
  direct: "public address",
};

const PLANNED_PATH_REASONS: Readonly<Record<PlannedPath, string>> = {
  tailscale: "this stack joins it to the tailnet",
  cloudflare: "this stack makes its tunnel",
};

/**
 * Returns the first of the methods that leads to the host, with the reason.
 * @param isRelayOn whether a relay would serve a host without another path
 */
export function planPath(
  host: Host,
  { addresses, planned }: NodePaths,
  methods: readonly PathKind[],
  isRelayOn = false,
): { kind: PathKind; reason: string } {
  for (const method of methods) {
    if (method === "relay" || method === "none") {
      if (isRelayed(host)) return { kind: "relay", reason: relayReason(host) ?? "" };
    } else if (addresses[method] !== null) {
      return { kind: method, reason: PATH_REASONS[method] };
    } else if (method !== "direct" && planned.includes(method)) {
      return { kind: method, reason: PLANNED_PATH_REASONS[method] };
    }
  }
  const reason = "no tailnet address, tunnel or public address";
  return { kind: isRelayOn && methods.includes("relay") ? "relay" : "none", reason };
}

/** Returns `host:port`, with brackets around an IPv6 address. */
export function hostPort(address: string, port: number): string {
  return isIP(address) === 6 ? `[${address}]:${port}` : `${address}:${port}`;
}

/** Converts a result of `peerAddress` to a URL. */
export function urlOf(address: string): string {
  return address.includes("://") ? address : `http://${address}`;
}

/** Returns the host in a result of `peerAddress`, without port or brackets. */
export function hostnameOf(address: string): string {
  return new URL(urlOf(address)).hostname.replace(/^\[|\]$/g, "");
}

/** One end of a connection between two nodes. */
export interface Endpoint {
  readonly addresses: Addresses;
  readonly port: number;
}

/**
 * Returns the address at which `caller` dials `peer`, for the daemon's `--peers`: `host:port`, or the tunnel's URL. A
 * caller without a tailnet address gets the peer's tailnet address only as a last resort, since it has yet to join.
 */
export function peerAddress(
  caller: Endpoint,
  peer: Endpoint,
  methods: readonly PathKind[],
): string | null {
  const { tailscale, cloudflare, direct } = peer.addresses;
  const onTailnet = caller.addresses.tailscale !== null;
  for (const method of methods) {
    if (method === "tailscale" && tailscale !== null && onTailnet)
      return hostPort(tailscale, peer.port);
    if (method === "cloudflare" && cloudflare !== null) return cloudflare;
    if (method === "direct" && direct !== null) return hostPort(direct, peer.port);
  }
  if (tailscale === null || !methods.includes("tailscale")) return null;
  return hostPort(tailscale, peer.port);
}
