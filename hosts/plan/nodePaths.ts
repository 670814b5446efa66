/**
 * Collects the network paths to each host: those with an address in the inventory, and those that the stack will
 * create.
 */

import { type CheckedInventory, type Host } from "../checkedInventory";
import { addressesOf, isRoutable, NO_PATHS, sharedSshHosts } from "./addresses";
import { tunnelHostname, type TunnelNaming, whyUnusable } from "./tunnelNames";
import { type PlannedPath, type PathKind, type NodePaths } from "./types";

/** Holds the fields of `PlanOptions` that say which network paths the stack creates. */
export interface CreatedPaths {
  readonly tunnels?: TunnelNaming;
  /** Hosts are joined to the tailnet. */
  readonly tailnet?: boolean;
  /** Is set if each host runs a forwarder, the local proxy that carries its daemon's traffic to other nodes. */
  readonly paths?: { readonly inboundPort: number };
}

/** Looks up the network paths to each deployed host. */
export class PathsByNode {
  private readonly paths: ReadonlyMap<string, NodePaths>;

  constructor(
    private readonly fleet: CheckedInventory,
    private readonly deployed: readonly Host[],
    private readonly created: CreatedPaths,
  ) {
    const gateways = sharedSshHosts(fleet);
    this.paths = new Map(
      deployed.map((host) => {
        const addresses = addressesOf(host, gateways, created.paths !== undefined);
        return [host.name, { addresses, planned: plannedPaths(host, addresses, created) }];
      }),
    );
  }

  of(node: string): NodePaths {
    return this.paths.get(node) ?? NO_PATHS;
  }

  /** Returns the order in which paths to a host are tried; daemons without a forwarder only know the fleet's order. */
  methods(host: Host): readonly PathKind[] {
    return this.created.paths ? (host.methods ?? this.fleet.methods) : this.fleet.methods;
  }

  isReachable = (node: string): boolean => {
    const host = this.fleet.hosts.get(node);
    return host !== undefined && isRoutable(this.of(node), this.methods(host));
  };

  /**
   * Returns whether the host can join the fleet only through the entry, the Cloudflare URL that the voters share. That
   * is the case if it is neither a voter nor a relay, and has no other path to one.
   */
  isEntryOnly(host: Host, votersAndRelays: readonly string[]): boolean {
    const { cloudflareEndpoint, methods } = this.fleet;
    if (!this.created.paths || cloudflareEndpoint === null || !methods.includes("cloudflare"))
      return false;
    return !votersAndRelays.some((node) => node === host.name || this.reaches(host, node));
  }

  private reaches(from: Host, node: string): boolean {
    const peer = this.deployed.find(({ name }) => name === node);
    if (!peer) return false;
    const isOnTailnet = this.created.tailnet === true || this.of(from.name).addresses.tailscale;
    const methods = this.methods(peer).filter((method) => method !== "tailscale" || isOnTailnet);
    return isRoutable(this.of(node), methods);
  }
}

/** Returns the paths that the stack will create for the host, and for which the inventory has no address yet. */
function plannedPaths(
  host: Host,
  addresses: NodePaths["addresses"],
  created: CreatedPaths,
): PlannedPath[] {
  const { tunnels, tailnet, paths } = created;
  if (!paths) return [];
  const name = tunnels && tunnelHostname(host.name, addresses.cloudflare, tunnels);
  const isTunnelled = tunnels && name && whyUnusable(name, tunnels.zone) === undefined;
  return [
    ...(tailnet && addresses.tailscale === null ? (["tailscale"] as const) : []),
    ...(isTunnelled && addresses.cloudflare === null ? (["cloudflare"] as const) : []),
  ];
}
