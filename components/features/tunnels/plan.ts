/** Plans the fleet's tunnels: one for each node, and the entry, which is a tunnel that the voters share. */

import { MAX_REPLICAS } from "../../../hosts/plan/planFleet";
import {
  entryHostname,
  tunnelHostname,
  type TunnelNaming,
  whyUnusable,
} from "../../../hosts/plan/tunnelNames";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { mostCommon } from "../../shared/order";

export interface NodeTunnelPlan {
  readonly node: string;
  /** DNS name in lower case. */
  readonly hostname: string;
  /** `https://` and the name. */
  readonly url: string;
  /** The tunnel's port on the node: the daemon's, or the path forwarder's. */
  readonly port: number;
}

export interface EntryTunnelPlan {
  readonly hostname: string;
  readonly url: string;
  /** The tunnel's port on all replicas, which share its rules. */
  readonly port: number;
  /** Effective voters that run a connector for it, sorted. */
  readonly nodes: readonly string[];
  /** These voters cannot serve the entry, because they listen on another port. */
  readonly passedOver: readonly string[];
}

export interface TunnelPlan {
  /** Deployed nodes, sorted by name. */
  readonly nodes: ReadonlyMap<string, NodeTunnelPlan>;
  readonly entry: EntryTunnelPlan | null;
}

export const NO_TUNNELS: TunnelPlan = { nodes: new Map(), entry: null };

export function planTunnels(plan: FleetPlan, naming: TunnelNaming): TunnelPlan {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const nodes = deployed.flatMap((host): [string, NodeTunnelPlan][] => {
    const hostname = tunnelHostname(host.name, host.addresses.cloudflare, naming);
    if (hostname === null || whyUnusable(hostname, naming.zone) !== undefined) return [];
    const { name: node, networkPort: port } = host;
    return [[node, { node, hostname, url: `https://${hostname}`, port }]];
  });
  return { nodes: new Map(nodes), entry: planEntry(plan, naming) };
}

function planEntry(plan: FleetPlan, naming: TunnelNaming): EntryTunnelPlan | null {
  const hostname = entryHostname(naming);
  const voters = plan.entry.flatMap((name): DeployHostPlan[] => {
    const host = plan.hosts.get(name);
    return host?.action === "deploy" ? [host] : [];
  });
  const ports = voters.map((host) => host.networkPort);
  // Of two ports that are equally common, the lower one is taken.
  const port = mostCommon(ports, (a, b) => a - b);
  if (hostname === null || port === undefined) return null;
  const names = voters.filter((host) => host.networkPort === port).map((host) => host.name);
  return {
    hostname,
    url: `https://${hostname}`,
    port,
    nodes: names.slice(0, MAX_REPLICAS),
    passedOver: voters.filter((host) => host.networkPort !== port).map((host) => host.name),
  };
}
