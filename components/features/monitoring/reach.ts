/** How monitors read the metrics of a node. Pure. */

import { hostPort } from "../../../hosts/plan/addresses";
import { sourcesOfHosts } from "../../../hosts/plan/firewall";
import { hasExporter } from "../../../hosts/plan/selfManaged";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type Monitors } from "../../fleet/common/monitors";
import { type MonitoringSettings } from "../../fleet/settings/features/monitoring";
import { type FleetSettings } from "../../fleet/settings/fleetSettings";
import { type ReservedPort } from "../../host/spec";

/** A monitor's own host answers at `ownPort` of its loopback: no path leads from a node to itself. */
export type ExporterReach = {
  readonly ownPort: number;
} & (
  | { readonly kind: "forwarder" }
  /** The exporter itself answers, and only to the monitors. */
  | {
      readonly kind: "page";
      /** The monitors' addresses, sorted. */
      readonly monitors: readonly string[];
      readonly sources: readonly string[];
    }
);

export function reachOf(
  plan: FleetPlan,
  monitors: Monitors,
  { paths, monitoring }: Pick<FleetSettings, "paths"> & { readonly monitoring: MonitoringSettings },
): ExporterReach {
  if (paths !== null) return { kind: "forwarder", ownPort: paths.adminPort };
  const names = monitors.map(({ name }) => name);
  const sources = sourcesOfHosts(plan, names);
  const devices = monitors.flatMap(({ addresses }) => addresses.tailscale ?? []);
  const all = [...new Set([...sources, ...devices])].sort();
  return { kind: "page", ownPort: monitoring.port, monitors: all, sources };
}

/** Returns the `host:port` that monitors ask for this node; null where no address is known. */
export function metricsAddress(
  host: DeployHostPlan,
  { kind, ownPort }: ExporterReach,
): string | null {
  if (kind === "forwarder") return hostPort(host.loopback, host.port);
  const address = host.addresses.direct ?? host.addresses.tailscale;
  return address === null ? null : hostPort(address, ownPort);
}

/** Returns the exporter's settings for its own HTTP page: the port, and who may read it. */
export function pageEnvironment(reach: ExporterReach): Readonly<Record<string, string>> {
  if (reach.kind === "forwarder") return {};
  return { OWN_PAGE: [reach.ownPort, ...reach.monitors].join(",") };
}

/** Returns the firewall's rule for the exporter's page. */
export function reservedPorts(reach: ExporterReach): readonly ReservedPort[] {
  if (reach.kind === "forwarder") return [];
  const isIPv6 = (address: string): boolean => address.includes(":");
  const ipv4 = reach.sources.filter((address) => !isIPv6(address));
  return [{ port: reach.ownPort, ipv4, ipv6: reach.sources.filter(isIPv6) }];
}

/** Returns messages about hosts that are not monitored. */
export function monitoringNotes(
  plan: FleetPlan,
  monitors: Monitors,
  reach: ExporterReach,
): string[] {
  if (monitors.length === 0)
    return ["p2p:monitoring: no deployed voter can be a monitor; name one in p2p:monitoring.hosts"];
  const hidden = [...plan.hosts.values()].filter(
    (host) => host.action === "deploy" && hasExporter(host) && metricsAddress(host, reach) === null,
  );
  if (hidden.length === 0) return [];
  const names = hidden.map(({ name }) => name).join(", ");
  return [`p2p:monitoring: no address leads to ${names}; with p2p:paths they would be monitored`];
}
