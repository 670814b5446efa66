/** Who may reach a host's daemon, and on which address it listens. Pure: depends only on the plan and the settings. */

import { mappedIPv4 } from "../fields";
import { isLoopback } from "../checkedInventory";
import { isRange, plainRange } from "./ranges";
import { type DeployHostPlan, type Exposure, type FleetPlan } from "./types";

export interface FirewallSettings {
  /** Addresses and ranges besides the fleet's own that may reach the daemons, sorted. */
  readonly allow: readonly string[];
  /** Settings of single hosts: a list that replaces `allow`, or `off` for no rules of ours. */
  readonly hosts: Readonly<Record<string, { readonly allow: readonly string[] } | "off">>;
  /** The former addresses of hosts that a run leaves out, by host. They stay allowed. @default none */
  readonly kept?: Iterable<readonly [string, readonly (string | null)[]]>;
}

export const FIREWALL_ON: FirewallSettings = { allow: [], hosts: {} };

/** The daemon's ports that do not depend on its main one: SWIM, Raft, data sync, UDP discovery (its own defaults). */
const OTHER_PORTS = [7947, 4321, 8766, 8771] as const;

/** Interfaces that are always allowed. In userspace mode, tailnet traffic arrives on the loopback. */
const INTERFACES = ["lo", "tailscale0"] as const;

/**
 * Returns the ports to protect: the main one, discovery (+1), isolated health (+2) and the others, but never the host's
 * SSH port.
 */
export function daemonPorts(
  host: Pick<DeployHostPlan, "port" | "networkPort" | "connection">,
): number[] {
  const own = [host.port, host.port + 1, host.port + 2, host.networkPort, ...OTHER_PORTS];
  const login = new Set([22, host.connection.port]);
  return [...new Set(own)]
    .filter((port) => port <= 65_535 && !login.has(port))
    .sort((a, b) => a - b);
}

/** @returns a `FirewallSpec`; null if it is turned off, or the agent does not support the system */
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
 * @returns null if the host has no rules of ours
 */
export function brokerSources(
  relay: DeployHostPlan,
  plan: FleetPlan,
  settings: FirewallSettings | null,
): Sources | null {
  if (!hasFirewall(relay, settings) || settings === null) return null;
  return allowedSources(relay, settings, fleetSources(relay, plan, settings));
}

/** Returns the addresses that the settings allow on this host, and those in `fleet`. */
function allowedSources(
  host: DeployHostPlan,
  settings: FirewallSettings,
  fleet: readonly string[],
): Sources {
  const own = settings.hosts[host.name];
  const named = own === undefined || own === "off" ? settings.allow : own.allow;
  const sources = [...new Set([...named, ...fleet])].sort();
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

const known = new WeakMap<FleetPlan, ReadonlyMap<string, readonly string[]>>();

/**
 * Returns the source addresses of every deployed host. They are cached for each plan, because every host's rules name
 * all others.
 */
export function sourcesIn(plan: FleetPlan): ReadonlyMap<string, readonly string[]> {
  const cached = known.get(plan);
  if (cached) return cached;
  const deployed = deployedOf(plan);
  const gateways = gatewaysOf(deployed);
  const found = new Map(deployed.map((host) => [host.name, sourcesOf(host, gateways)]));
  known.set(plan, found);
  return found;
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
 * Returns the source addresses for rules that allow a host. Shared gateways are left out, because other machines use
 * them too, and so are names, which rules cannot contain.
 */
function sourcesOf(
  { addresses, connection }: DeployHostPlan,
  gateways: ReadonlySet<string>,
): string[] {
  const login = gateways.has(connection.host) ? null : connection.host;
  return asSources([addresses.direct, login]);
}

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
  const deployed = deployedOf(plan);
  const gateways = gatewaysOf(deployed);
  const named = deployed.filter(({ name }) => names.includes(name));
  return [...new Set(named.flatMap((host) => sourcesOf(host, gateways)))].sort();
}

function deployedOf(plan: FleetPlan): DeployHostPlan[] {
  return [...plan.hosts.values()].filter((host) => host.action === "deploy");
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
  const deployed = deployedOf(plan);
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
  return deployedOf(plan)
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
