/**
 * Turns a validated inventory into the plan for every host. It has no side effects, and ignores the order of the file.
 */

import { type CheckedInventory, type Host, isManaged } from "../checkedInventory";
import { type PathKeys } from "../pathKeys";
import { isGoneWord } from "../status";
import { decideAction, type HostDecision } from "./action";
import {
  hostnameOf,
  hostPort,
  isRelayed,
  NO_ADDRESSES,
  peerAddress,
  planPath,
  relayReason,
  urlOf,
} from "./addresses";
import { planConnection } from "./connection";
import { environmentOf, nodeConfOf, sortedByKey } from "./environment";
import { FIREWALL_ON, type FirewallSettings, planExposure } from "./firewall";
import { type FleetId, providerTag, voterTag } from "./fleetId";
import { effectiveLeader } from "./leader";
import { type Broker, chooseMailboxes, withBroker } from "./mailboxes";
import { PathsByNode } from "./nodePaths";
import { ENTRY_PEER, loopbackAddress, loopbackOf, numberOf } from "./number";
import { withOpenRelays } from "./openRelays";
import { aiServicePathOf, homeOf, interpreterOf } from "./paths";
import { jobSwitchesOf, trainsOnGpu } from "./training";
import { type TunnelNaming } from "./tunnelNames";
import { type DeployHostPlan, type Failover, type FleetPlan, type HostPlan } from "./types";
import { planVoters } from "./voters";

export interface PlanOptions {
  /** Holds `p2p:fleetId`, the prefix of the fleet's tags and device names. @default none */
  readonly fleetId?: string;
  /** The host on which the program runs (`p2p:controller`); only this one may have `ssh_host: localhost`. */
  readonly controller?: string;
  /** Says how the nodes' tunnels are named (`p2p:cloudflare`). It is undefined if there are no tunnels. */
  readonly tunnels?: TunnelNaming;
  /** `p2p:tailnet` is on: hosts without a known tailnet address join the tailnet too. */
  readonly tailnet?: boolean;
  /** `p2p:paths`: nodes reach each other at their loopback addresses, through the path forwarders. */
  readonly paths?: { readonly inboundPort: number };
  /** `p2p:relay` is on: nodes without another path are reached over a relay. @default false */
  readonly relay?: boolean;
  /** `p2p:relay.open`: our own relays admit nodes from any address. @default false */
  readonly openRelay?: boolean;
  /** Is set if a message broker relays the traffic. By default, the forwarders on the relay hosts do. */
  readonly broker?: Broker;
  /** Holds `p2p:firewall`. Null turns the firewall off. @default on, open to the fleet only */
  readonly firewall?: FirewallSettings | null;
  /** Nodes have certificates. @default false */
  readonly hasIdentities?: boolean;
  /** `loadInventory` uses these in place of the keys in the file. @default none */
  readonly pathKeys?: PathKeys;
  /** Holds `p2p:env`, the variables that every daemon gets. @default none */
  readonly env?: Readonly<Record<string, string>>;
  /** Holds the failover that is recorded in the stack's state. @default none */
  readonly failover?: Failover;
  /**
   * Is true if daemons cannot dial tailnet addresses. They then get another address of each peer that has one. @default
   * false
   */
  readonly avoidsTailnet?: boolean;
}

/**
 * A tunnel has at most this many connectors (developers.cloudflare.com/cloudflare-one/account-limits). This limits how
 * many voters can serve their shared tunnel, because each runs one connector.
 */
export const MAX_REPLICAS = 25;

export function planFleet(fleet: CheckedInventory, options: PlanOptions = {}): FleetPlan {
  const names = fleet.names.toSorted();
  const decisions = new Map(
    names.map((name) => [name, decideAction(name, fleet, options.controller)]),
  );
  const deployed = names.flatMap((name) => {
    const host = fleet.hosts.get(name);
    return host && decisions.get(name)?.action === "deploy" ? [host] : [];
  });
  const pathsByNode = new PathsByNode(fleet, deployed, options);
  const voters = planVoters(fleet, decisions, pathsByNode.isReachable);
  const isRelayOn = options.relay === true && options.paths !== undefined;
  const relays = planRelays(deployed, voters.effective, pathsByNode.isReachable, isRelayOn);
  const { node: leader, failover } = effectiveLeader(
    fleet,
    deployed,
    voters.effective,
    options.failover,
  );
  const context: Context = {
    fleetId: options.fleetId,
    fleet,
    voters,
    relays,
    pathsByNode,
    relayNames: new Set(relays),
    isRelayOn: isRelayOn && relays.length > 0,
    broker: options.broker ?? null,
    effectiveVoters: new Set(voters.effective),
    votersAndRelays: [...new Set([...voters.effective, ...relays])].sort(),
    leader,
    inboundPort: options.paths?.inboundPort ?? null,
    firewall: options.firewall === undefined ? FIREWALL_ON : options.firewall,
    env: options.env ?? {},
    avoidsTailnet: options.avoidsTailnet === true,
    daemonMethods: options.tunnels?.access
      ? fleet.methods.filter((method) => method !== "cloudflare")
      : fleet.methods,
  };
  const plan = {
    ...(options.fleetId !== undefined && { fleetId: options.fleetId }),
    hosts: new Map(
      names.map((name) => [name, planHost(name, decisions.get(name) as HostDecision, context)]),
    ),
    voters,
    relays,
    coordinator: leader,
    ...(failover ? { failover } : {}),
    entry: voters.effective.slice(0, MAX_REPLICAS),
    methods: fleet.methods,
  };
  const isOpen = isRelayOn && options.openRelay === true && !context.broker?.isOnRelays;
  return isOpen ? withOpenRelays(plan, fleet, context.broker) : plan;
}

/**
 * Returns the hosts that relay for others: those with `relay_capable`, or else the voters, because every daemon can
 * relay.
 */
function planRelays(
  deployed: readonly Host[],
  voters: readonly string[],
  isReachable: (node: string) => boolean,
  isRelayOn: boolean,
): string[] {
  const candidates = deployed.filter((host) => !isRelayed(host) && isReachable(host.name));
  const capable = candidates.filter((host) => host.relayCapable);
  const isRelayNeeded = deployed.some(
    (host) => isRelayed(host) || (isRelayOn && !isReachable(host.name)),
  );
  const relays =
    capable.length > 0 || !isRelayNeeded
      ? capable
      : candidates.filter(({ name }) => voters.includes(name));
  return relays.map(({ name }) => name);
}

/** Holds the fleet-wide decisions from which each host's plan is derived. */
interface Context {
  readonly fleetId: FleetId;
  readonly fleet: CheckedInventory;
  readonly voters: FleetPlan["voters"];
  readonly relays: readonly string[];
  readonly pathsByNode: PathsByNode;
  readonly relayNames: ReadonlySet<string>;
  readonly isRelayOn: boolean;
  readonly broker: Broker | null;
  readonly effectiveVoters: ReadonlySet<string>;
  /** Every node gets these as its first peers: the effective voters and the relays. */
  readonly votersAndRelays: readonly string[];
  readonly leader: string | null;
  /** The forwarders listen on this port. It is null if the fleet has no forwarders. */
  readonly inboundPort: number | null;
  readonly firewall: FirewallSettings | null;
  readonly env: Readonly<Record<string, string>>;
  readonly avoidsTailnet: boolean;
  /** A daemon can use these paths without a forwarder. */
  readonly daemonMethods: FleetPlan["methods"];
}

function planHost(name: string, decision: HostDecision, context: Context): HostPlan {
  const host = context.fleet.hosts.get(name);
  const number = host && decision.action !== "refused" ? numberOf(host) : null;
  const base = { name, reason: decision.reason, provider: host?.provider ?? "unknown" };
  if (decision.action === "deploy" && host && number !== null)
    return planDeployment(host, { ...base, number }, context);
  const isLeaving = decision.action === "skip" && host?.status.word === "retired";
  const isMarkedGone = decision.action === "refused" && isGoneWord(host?.status.word ?? "");
  return {
    ...base,
    action: decision.action === "refused" ? "refused" : "skip",
    number,
    ...(decision.skipKind && { skipKind: decision.skipKind }),
    leaving: isLeaving,
    ...(isMarkedGone ? { markedGone: true as const } : {}),
    connection: isLeaving && host && isManaged(host) ? planConnection(host, context.fleet) : null,
  };
}

function planDeployment(
  host: Host,
  base: { name: string; reason: string; provider: string; number: number },
  context: Context,
): DeployHostPlan {
  const { fleet, voters, relayNames, pathsByNode } = context;
  const { addresses, planned } = pathsByNode.of(host.name);
  const loopback = loopbackAddress(base.number);
  const isVoter = context.effectiveVoters.has(host.name);
  const reachable = reachablePeers(host, context);
  const { transport, ...relaying } = planRelaying(host, reachable, context);
  const isForwarded = context.inboundPort !== null;
  const networkPort = context.inboundPort ?? host.port;
  // Userspace networking delivers to 127.0.0.1; a container's other addresses belong to its provider's network.
  const listen = host.isContainer || isForwarded ? "127.0.0.1" : "0.0.0.0";
  const entryOnly = pathsByNode.isEntryOnly(host, context.votersAndRelays);
  const peers = reachable.map(({ peer }) => peer);
  const result = {
    ...base,
    action: "deploy" as const,
    ...(isManaged(host) ? {} : { selfManaged: true as const }),
    ...(host.p2pManaged === "installer" && host.supervisor === "launchd"
      ? { byInstaller: true as const }
      : {}),
    connection: planConnection(host, fleet),
    supervisor: host.supervisor,
    container: host.isContainer,
    networking: host.needsUserspace ? ("userspace" as const) : ("tun" as const),
    transport,
    home: homeOf(host),
    aiServicePath: aiServicePathOf(host),
    interpreter: interpreterOf(host),
    loopback,
    port: host.port,
    networkPort,
    directPort: (isForwarded ? host.publicPort : undefined) ?? networkPort,
    forwarded: isForwarded,
    methods: host.methods,
    listen,
    exposure: planExposure({ ...host, listen }, context.firewall),
    advertise: isForwarded ? loopback : (addresses.tailscale ?? addresses.direct ?? loopback),
    addresses,
    planned,
    entryOnly,
    peers,
    peerAddresses: [...reachable.map(({ address }) => address), ...(entryOnly ? [ENTRY_PEER] : [])],
    relayAddresses: relaying.relayAddresses,
    seeds: peers.length > 0 ? peers : [host.name],
    relay: isRelayed(host),
    relayReason: relayReason(host),
    relays: relaying.relays,
    mailboxes: relaying.mailboxes,
    relayHub: relayNames.has(host.name),
    voter: isVoter,
    voterHosts: voterHostsOf(reachable, context),
    coordinator: context.leader === host.name,
    authKey: authKeyOf(host, isVoter, context),
  };
  const environment = sortedByKey({
    ...context.env,
    ...host.environment,
    ...environmentOf(result, voters),
  });
  return {
    ...result,
    nodeConf: nodeConfOf(result, voters, leaderUrl(host, loopback, context)),
    environment,
    trains: trainsOnGpu(host, result.coordinator, environment),
    ...jobSwitchesOf(host),
    ...(host.gpus > 0 ? { gpus: host.gpus } : {}),
    ...(host.proxy === undefined ? {} : { proxy: host.proxy }),
    ...((host.keyGeneration ?? 1) > 1 ? { keyGeneration: host.keyGeneration } : {}),
  };
}

interface ReachablePeer {
  readonly peer: string;
  readonly address: string;
}

/** Returns the voters and relays that the host's daemon can dial. */
function reachablePeers(host: Host, context: Context): ReachablePeer[] {
  return context.votersAndRelays.flatMap((peer) => {
    const address = peer === host.name ? null : addressOf(peer, host, context);
    return address === null ? [] : [{ peer, address }];
  });
}

/** Returns the address that the caller's daemon dials for a peer, or null if it has none. */
function addressOf(peer: string, caller: Host, context: Context): string | null {
  const { fleet, pathsByNode, avoidsTailnet, inboundPort, daemonMethods } = context;
  const other = fleet.hosts.get(peer);
  if (!other) return null;
  if (inboundPort !== null) return hostPort(loopbackOf(other), other.port);
  const own = avoidsTailnet ? NO_ADDRESSES : pathsByNode.of(caller.name).addresses;
  return peerAddress(
    { addresses: own, port: caller.port },
    { addresses: pathsByNode.of(peer).addresses, port: other.port },
    daemonMethods,
  );
}

/** Decides how others reach the host, and through which relays if they cannot dial it. */
function planRelaying(
  host: Host,
  reachable: readonly ReachablePeer[],
  context: Context,
): Pick<DeployHostPlan, "transport" | "mailboxes" | "relays" | "relayAddresses"> {
  const { pathsByNode, isRelayOn, relayNames } = context;
  const [methods, relayed] = [pathsByNode.methods(host), isRelayed(host)];
  const transport = planPath(host, pathsByNode.of(host.name), methods, isRelayOn);
  const needsMailbox = relayed || transport.kind === "relay";
  const mailboxes =
    isRelayOn && needsMailbox && methods.includes("relay") ? mailboxesOf(host, context) : [];
  // The daemon's built-in relay mode is off if the node's forwarder does the relaying.
  const builtIn = relayed && mailboxes.length === 0 ? reachable : [];
  return {
    transport,
    mailboxes,
    relays: relayed ? relayOrder(host, context.relays) : [],
    relayAddresses: builtIn
      .filter(({ peer }) => relayNames.has(peer))
      .map(({ address }) => address),
  };
}

function voterHostsOf(reachable: readonly ReachablePeer[], { effectiveVoters }: Context) {
  const voters = reachable.filter(({ peer }) => effectiveVoters.has(peer));
  return tableOf(voters.map(({ peer, address }) => [peer, hostnameOf(address)]));
}

function authKeyOf({ provider }: Host, isVoter: boolean, { fleetId }: Context) {
  const tags = [providerTag(provider, fleetId), ...(isVoter ? [voterTag(fleetId)] : [])];
  return { class: `${provider}-nodes`, tags: tags.sort() };
}

/** Returns an empty text if there is no leader, or the host cannot dial it. */
function leaderUrl(host: Host, loopback: string, context: Context): string {
  const { leader } = context;
  if (leader === null) return "";
  const address =
    leader === host.name ? hostPort(loopback, host.port) : addressOf(leader, host, context);
  return address === null ? "" : urlOf(address);
}

/**
 * Works like `Object.fromEntries`, for keys that differ from host to host. V8 would make a hidden class for each key of
 * each host, but keeps an object that starts without a prototype as a hash table.
 */
function tableOf(entries: readonly (readonly [string, string])[]): Record<string, string> {
  const table = Object.create(null) as Record<string, string>;
  for (const [key, value] of entries) table[key] = value;
  return Object.setPrototypeOf(table, Object.prototype) as typeof table;
}

/** Orders a host's relays: first those that its entry names and that can serve, then the fleet's others. */
function relayOrder(host: Host, relays: readonly string[]): string[] {
  const named = host.relayTargets.map(({ node }) => node).filter((node) => relays.includes(node));
  return [...new Set([...named, ...relays])].filter((node) => node !== host.name);
}

/** Chooses the host's mailboxes: the relays at which other nodes can reach it. */
function mailboxesOf(host: Host, { relays, fleet, broker, pathsByNode }: Context): string[] {
  // A broker listens on its own port, which tunnels and port mappings do not forward. So its host needs a direct
  // address.
  const canHostBroker = (node: string): boolean =>
    pathsByNode.of(node).addresses.direct !== null &&
    fleet.hosts.get(node)?.publicPort === undefined;
  const candidates = broker?.isOnRelays ? relays.filter(canHostBroker) : relays;
  const named = host.relayTargets.filter(({ node }) => candidates.includes(node)).length;
  const providerOf = (node: string) => fleet.hosts.get(node)?.provider;
  return withBroker(broker, chooseMailboxes(relayOrder(host, candidates), named, providerOf));
}
