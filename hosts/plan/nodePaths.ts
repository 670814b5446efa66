/** Paths to each host: addresses of the inventory, and paths that this stack creates. */

import { type CheckedInventory, type Host } from "../checkedInventory";
import { tunnelHostname, type TunnelNaming, whyUnusable } from "./tunnelNames";
import { addressesOf, isRoutable, NO_PATHS, sharedSshHosts } from "./addresses";
import { type PlannedPath, type PathKind, type NodePaths } from "./types";

/** Paths that this stack creates, named like the plan's options. */
export interface CreatedPaths {
  readonly tunnels?: TunnelNaming;
  /** Hosts are joined to the tailnet. */
  readonly tailnet?: boolean;
  readonly paths?: { readonly inboundPort: number };
}

/** The paths to every deployed host. */
export class PathsByNode {
  private readonly paths: ReadonlyMap<string, NodePaths>;

  constructor(
    private readonly fleet: CheckedInventory,
    private readonly deployed: readonly Host[],
    private readonly created: CreatedPaths,
  ) {
    const shared = sharedSshHosts(fleet);
    this.paths = new Map(
      deployed.map((host) => {
        const addresses = addressesOf(host, shared, created.paths !== undefined);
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
   * Returns whether a host can only join the mesh through the inventory's shared entry: no other path leads to a voter
   * or relay, and the host does not serve the entry itself.
   */
  isEntryOnly(host: Host, entryPoints: readonly string[]): boolean {
    const { cloudflareEndpoint, methods } = this.fleet;
    if (!this.created.paths || cloudflareEndpoint === null || !methods.includes("cloudflare"))
      return false;
    return !entryPoints.some((node) => node === host.name || this.reaches(host, node));
  }

  private reaches(from: Host, node: string): boolean {
    const peer = this.deployed.find(({ name }) => name === node);
    if (!peer) return false;
    const isOnTailnet = this.created.tailnet === true || this.of(from.name).addresses.tailscale;
    const methods = this.methods(peer).filter((method) => method !== "tailscale" || isOnTailnet);
    return isRoutable(this.of(node), methods);
  }
}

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
