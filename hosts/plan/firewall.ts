/** Plans each host's firewall: which of the daemon's ports are protected, and which source addresses may reach them. */

import { isLoopback } from "../checkedInventory";
import { mappedIPv4 } from "../fields";
import { deployedHosts } from "./action";
import { isRange, plainRange } from "./ranges";
import { type DeployHostPlan, type Exposure, type FleetPlan } from "./types";

export interface FirewallSettings {
  /** These addresses and ranges may reach the daemons, in addition to the fleet's own. The list is sorted. */
  readonly allow: readonly string[];
  /** Overrides `allow` for single hosts. With `off`, we install no rules on that host. */
  readonly hosts: Readonly<Record<string, { readonly allow: readonly string[] } | "off">>;
  /** Lists the previous addresses of each host that this run leaves out. They stay allowed. @default none */
  readonly kept?: Iterable<readonly [string, readonly (string | null)[]]>;
}

export const FIREWALL_ON: FirewallSettings = { allow: [], hosts: {} };

/** The daemon uses these ports for SWIM, Raft, data sync and UDP discovery, whatever its main port is. */
const FIXED_PORTS = [7947, 4321, 8766, 8771] as const;

/** Traffic on these interfaces is always allowed. In userspace mode, tailnet traffic arrives on the loopback. */
const INTERFACES = ["lo", "tailscale0"] as const;

/**
 * Returns the ports to protect: the daemon's main port, the next two (discovery and health checks), the forwarder's
 * port and the fixed ports. SSH ports are never included.
 */
export function daemonPorts(
  host: Pick<DeployHostPlan, "port" | "networkPort" | "connection">,
): number[] {
  const ports = [host.port, host.port + 1, host.port + 2, host.networkPort, ...FIXED_PORTS];
  const sshPorts = new Set([22, host.connection.port]);
  return [...new Set(ports)]
    .filter((port) => port <= 65_535 && !sshPorts.has(port))
    .sort((a, b) => a - b);
}

/** Returns the host's `FirewallSpec`, or null if the firewall is turned off or the host is a Mac. */
export function planFirewall(
  host: DeployHostPlan,
  plan: FleetPlan,
  settings: FirewallSettings | null,
) {
  if (!hasFirewall(host, settings) || settings === null) return null;
  return {
    ports: daemonPorts(host),
    interfaces: [...INTERFACES],
    ...allowedSources(
      host,
      settings,
      hasDirectPath(host, plan) ? fleetSources(host, plan, settings) : [],
    ),
    daemon: host.aiServicePath,
  };
}

interface Sources {
  readonly ipv4: string[];
  readonly ipv6: string[];
}

/**
 * Returns who may reach the broker on a relay. Nodes connect to its public address, whichever paths the daemons use.
 * @returns null if we do not manage the host's firewall
 */
export function brokerSources(
  relay: DeployHostPlan,
  plan: FleetPlan,
  settings: FirewallSettings | null,
): Sources | null {
  if (!hasFirewall(relay, settings) || settings === null) return null;
  return allowedSources(relay, settings, fleetSources(relay, plan, settings));
}

/** Returns the host's own `allow` list, or else the general one. */
export function allowedBySettings(host: string, settings: FirewallSettings): readonly string[] {
  const own = settings.hosts[host];
  return own === undefined || own === "off" ? settings.allow : own.allow;
}

/** Returns the addresses that the settings allow on this host, and those in `fleet`. */
function allowedSources(
  host: DeployHostPlan,
  settings: FirewallSettings,
  fleet: readonly string[],
): Sources {
  const sources = [...new Set([...allowedBySettings(host.name, settings), ...fleet])].sort();
  return {
    ipv4: sources.filter((source) => !source.includes(":")),
    ipv6: sources.filter((source) => source.includes(":")),
  };
}

export function hasFirewall(
  host: Pick<DeployHostPlan, "name" | "supervisor">,
  settings: FirewallSettings | null,
): boolean {
  return settings !== null && settings.hosts[host.name] !== "off" && host.supervisor !== "launchd";
}

/** Returns whether others use the direct path to the host. With forwarders, its own `p2p_methods` can add that path. */
function hasDirectPath(
  { addresses, forwarded, methods }: DeployHostPlan,
  plan: FleetPlan,
): boolean {
  const own = (forwarded ? methods : null) ?? [];
  return addresses.direct !== null && [...plan.methods, ...own].includes("direct");
}

/** Returns the source addresses of the other hosts. */
function fleetSources(
  host: DeployHostPlan,
  plan: FleetPlan,
  { kept = [] }: FirewallSettings,
): string[] {
  const former = [...kept].map(([name, addresses]) => [name, asSources(addresses)] as const);
  return [...sourcesIn(plan), ...former].flatMap(([name, sources]) =>
    name === host.name ? [] : sources,
  );
}

const sourcesCache = new WeakMap<FleetPlan, ReadonlyMap<string, readonly string[]>>();

/**
 * Returns the source addresses of every deployed host. They are cached for each plan, because every host's rules name
 * all others.
 */
export function sourcesIn(plan: FleetPlan): ReadonlyMap<string, readonly string[]> {
  return sourcesCache.getOrInsertComputed(plan, () => {
    const deployed = deployedHosts(plan);
    const gateways = gatewaysOf(deployed);
    return new Map(deployed.map((host) => [host.name, sourcesOf(host, gateways)]));
  });
}

/** Returns the SSH addresses that several hosts share. */
function gatewaysOf(deployed: readonly DeployHostPlan[]): ReadonlySet<string> {
  const seen = new Set<string>();
  const shared = new Set<string>();
  for (const { connection } of deployed)
    (seen.has(connection.host) ? shared : seen).add(connection.host);
  return shared;
}

/**
 * Returns the IP addresses that other hosts must allow to let this host in. A shared gateway is left out, because other
 * machines use it too. DNS names are left out, because a rule cannot contain them.
 */
function sourcesOf(
  { addresses, connection }: DeployHostPlan,
  gateways: ReadonlySet<string>,
): string[] {
  const sshAddress = gateways.has(connection.host) ? null : connection.host;
  return asSources([addresses.direct, sshAddress]);
}

/** Keeps the addresses that a firewall rule can contain, and normalizes them. */
function asSources(addresses: readonly (string | null)[]): string[] {
  const plain = addresses.map(
    // Packets never have an IPv4 address in IPv6 notation.
    (address) => address && (mappedIPv4(address) ?? address),
  );
  return plain
    .filter(
      (address): address is string => address !== null && isRange(address) && !isLoopback(address),
    )
    .map(plainRange);
}

/** Returns the source addresses of these hosts, for a rule. */
export function sourcesOfHosts(plan: FleetPlan, names: readonly string[]): string[] {
  const deployed = deployedHosts(plan);
  const gateways = gatewaysOf(deployed);
  const named = deployed.filter(({ name }) => names.includes(name));
  return [...new Set(named.flatMap((host) => sourcesOf(host, gateways)))].sort();
}

/**
 * Returns where the daemon can be reached. `fleet plan` shows it, and the probe compares it with the actual listeners.
 */
export function planExposure(
  host: Pick<DeployHostPlan, "name" | "supervisor" | "listen">,
  settings: FirewallSettings | null,
): Exposure {
  if (isLoopback(host.listen)) return "loopback";
  return hasFirewall(host, settings) ? "all, firewalled" : "all, exposed";
}

/** Returns the names in `p2p:firewall.hosts` that are not hosts, sorted. */
export function unknownHosts(plan: FleetPlan, settings: FirewallSettings | null): string[] {
  const named = Object.keys(settings?.hosts ?? {});
  return named.filter((name) => !plan.hosts.has(name)).sort();
}

/** Returns the hosts that only have the direct path, and have no source address for a firewall rule. */
export function unnamedSources(plan: FleetPlan): string[] {
  const deployed = deployedHosts(plan);
  const isOpenDirectly = deployed.some((host) => host.addresses.direct !== null);
  if (!isOpenDirectly || !plan.methods.includes("direct")) return [];
  if (deployed.some(({ openRelay }) => openRelay)) return [];
  const gateways = gatewaysOf(deployed);
  return deployed
    .filter((host) => !hasOtherPath(host) && sourcesOf(host, gateways).length === 0)
    .map((host) => host.name);
}

/** Returns the hosts that depend on a broker on a relay, and have no source address for that relay's firewall rule. */
export function unnamedBrokerClients(plan: FleetPlan, settings: FirewallSettings | null): string[] {
  const isFirewalled = (name: string): boolean => {
    const relay = plan.hosts.get(name);
    return relay?.action === "deploy" && hasFirewall(relay, settings);
  };
  const sources = sourcesIn(plan);
  return deployedHosts(plan)
    .filter(
      ({ name, mailboxes }) => mailboxes.some(isFirewalled) && sources.get(name)?.length === 0,
    )
    .map(({ name }) => name);
}

/**
 * Returns whether the host can reach others without the direct path: over the tailnet, or over tunnels with a
 * forwarder.
 */
function hasOtherPath({ addresses, planned, forwarded }: DeployHostPlan): boolean {
  if (addresses.tailscale !== null || planned.includes("tailscale")) return true;
  return forwarded && (addresses.cloudflare !== null || planned.includes("cloudflare"));
}
