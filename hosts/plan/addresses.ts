/** The addresses at which other nodes can reach a host, and the path they take. */

import { BlockList, isIP } from "node:net";
import { isTailnetIPv4, isTailnetIPv6 } from "../fields";
import { type CheckedInventory, type Host, isListed, isLoopback } from "../checkedInventory";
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
  const shared = new Set<string>();
  for (const host of fleet.hosts.values()) {
    const address = host.ssh.host.toLowerCase();
    (seen.has(address) ? shared : seen).add(address);
  }
  return shared;
}

/** Addresses that no host can have: unspecified, multicast, reserved (RFC 6890). */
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
function isMapped(host: Host, isForwarded: boolean): boolean {
  const { publicHost, publicPort, natBlocked } = host;
  return isForwarded && publicHost !== undefined && publicPort !== undefined && !natBlocked;
}

function directAddress(
  host: Host,
  shared: ReadonlySet<string>,
  isForwarded: boolean,
): string | null {
  // A container's daemon listens on loopback only, and a blocking NAT lets no connection in.
  if ((host.isContainer || isRelayed(host)) && !isMapped(host, isForwarded)) return null;
  const address = host.publicHost ?? host.ssh.host;
  if (address === "" || isLoopback(address) || isListed(address, UNUSABLE)) return null;
  if (isTailnetIPv4(address) || isTailnetIPv6(address)) return null;
  if (shared.has(address.toLowerCase()) && !isMapped(host, isForwarded)) return null;
  if (host.publicHost !== undefined) return address;
  const isGateway = isIP(address) === 0 && findProvider(host.provider)?.container?.sshGateway;
  return isGateway || isPrivate(address) || host.ssh.jump !== null ? null : address;
}

/** @param isForwarded whether nodes reach each other through the path forwarders */
export function addressesOf(
  host: Host,
  shared: ReadonlySet<string>,
  isForwarded: boolean,
): Addresses {
  return {
    tailscale: host.tailnetAddress,
    cloudflare: host.url,
    direct: directAddress(host, shared, isForwarded),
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

const WHY: Readonly<Record<keyof Addresses, string>> = {
  tailscale: "tailnet address",
  cloudflare: "p2p_url",
  direct: "public address",
};

const WHY_PLANNED: Readonly<Record<PlannedPath, string>> = {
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
      return { kind: method, reason: WHY[method] };
    } else if (method !== "direct" && planned.includes(method)) {
      return { kind: method, reason: WHY_PLANNED[method] };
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
 * Returns a peer's address for `--peers`: `host:port`, or the tunnel's URL. The tailnet is used if the viewer is on it,
 * or will join it because the peer has no other path.
 */
export function peerAddress(
  viewer: Endpoint,
  peer: Endpoint,
  methods: readonly PathKind[],
): string | null {
  const { tailscale, cloudflare, direct } = peer.addresses;
  const onTailnet = viewer.addresses.tailscale !== null;
  for (const method of methods) {
    if (method === "tailscale" && tailscale !== null && onTailnet)
      return hostPort(tailscale, peer.port);
    if (method === "cloudflare" && cloudflare !== null) return cloudflare;
    if (method === "direct" && direct !== null) return hostPort(direct, peer.port);
  }
  if (tailscale === null || !methods.includes("tailscale")) return null;
  return hostPort(tailscale, peer.port);
}
