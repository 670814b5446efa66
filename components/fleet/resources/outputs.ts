/**
 * Defines the stack's outputs. Those for the orchestrator come from the plan alone, so they are complete even if hosts
 * fail.
 */

import type * as pulumi from "@pulumi/pulumi";
import { hostPort, peerAddress } from "../../../hosts/plan/addresses";
import { renderNodeConf } from "../../../hosts/plan/nodeConf";
import { type Inventory } from "../../../hosts/inventory";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";
import { type Debt } from "../report/outcome";
import { type WrittenBy } from "../../version";
import { type Recap } from "../report/report";
import { type Machine } from "../../host/machine";
import { type TailnetState } from "../state/tailnet";
import { type GuestsOutput } from "../state/guests";
import { type IdentityState } from "../state/identity";
import { type LeaderState } from "../state/leader";
import { type LeftNumber } from "../nodes/numbers";
import { isMapped, type KnownAddresses, type Route, routesTo } from "../nodes/routes";
import { type TunnelState } from "../state/tunnels";
import { type ShownAction } from "../../../hosts/plan/selfManaged";
import { type FolderOutput } from "../member";

export interface FleetOutputs {
  /** `p2p:fleetId`; left out if the fleet has none. */
  readonly fleetId?: string;
  /** Addresses that a new node gives as `--peers`: effective voters and relays. */
  readonly peers: readonly string[];
  /** A new node tries these addresses first. They are those of the effective voters. */
  readonly seeds: readonly string[];
  /** Declared voters (RINGRIFT_P2P_VOTERS). */
  readonly voters: readonly string[];
  readonly quorum: {
    readonly declared: number;
    readonly effective: number;
    readonly required: number;
    readonly margin: number;
  };
  readonly hosts: Readonly<Record<string, HostOutput>>;
  /** Text of node.conf by host. */
  readonly nodeConf: Readonly<Record<string, string>>;
  /** Has the same shape as the inventory's `p2p_discovery`. */
  readonly p2pDiscovery: {
    readonly methods: readonly string[];
    readonly cloudflare_endpoint: string | null;
    readonly entry: readonly string[];
    readonly nodes: Readonly<Record<string, DiscoveryNode>>;
  };
  /** Numbers that no new node may have yet, because daemons remember who had them. */
  readonly leftNumbers: readonly LeftNumber[];
  /** The leader and its term, for the next run; left out in a stack without the voters. */
  readonly leader?: LeaderState;
  /** The list of nodes with its serial, for the next run; left out with `p2p:identity: off`. */
  readonly identity?: IdentityState;
  /** The version of the last run, and the format of what it has stored; left out before 0.4.0. */
  readonly writtenBy?: WrittenBy;
  /** This is left out in a stack whose state has format 1. */
  readonly stateFormat?: 2;
  /** Why others than the fleet can reach a daemon, by host. The policy pack reads it. */
  readonly exposed?: Readonly<Record<string, string>>;
  /** The inventory's voters, also while a change of them waits. The policy pack reads it. */
  readonly plannedVoters?: Pick<FleetPlan["voters"], "declared" | "effective">;
  /** `ssh_host` by host, so that the next run notices a move. */
  readonly sshHosts?: Readonly<Record<string, string>>;
  /** Settings with a login in an address; left out where there are none. */
  readonly privateAddresses?: readonly string[];
  /** Names of the rules of `p2p:copies`; left out without transfers. */
  readonly copies?: readonly string[];
  /** Hosts whose daemons get no provider's command or key; left out with `p2p:providerAccess`. */
  readonly withoutProviders?: readonly string[];
  /** The known faults of the team's code, for `fleet doctor` and the next run. */
  readonly codeFaults?: readonly {
    readonly commit: string | null;
    readonly faults: readonly string[];
    readonly hosts: readonly string[];
  }[];
  /** Hosts that could not be probed, and since when. */
  readonly debt: Readonly<Record<string, Debt>>;
  /** Says what happened in the run, and what to do about it. */
  readonly recap: Recap;
  /** Our objects at Cloudflare, for the next run; left out where there are no tunnels. */
  readonly tunnels?: TunnelState;
  /** The recap as Markdown. */
  readonly report: string;
  /** State of keys and policy for the next run; left out where there is no tailnet. */
  readonly tailnet?: TailnetState;
  /** The newest auth key of each class, for start scripts. Secret. */
  readonly startKeys?: pulumi.Output<Record<string, string>>;
  /** By provider: the key with which a container requests its node configuration. Secret. */
  readonly nodeKeys?: pulumi.Output<Record<string, string>>;
  /** By self-managed host: its packed folder. Secret. */
  readonly nodeFolders?: pulumi.Output<Record<string, string>>;
  /** Who may be a guest, for the next run; left out if the stack has never admitted guests. */
  readonly guests?: GuestsOutput;
}

export interface HostOutput {
  readonly action: ShownAction;
  readonly provider: string;
  /** Outcome of the last run; docs/operate/runs.md lists them. */
  readonly state: string;
  readonly detail: string;
  /** Digest of the release that was last seen healthy; null where unknown. */
  readonly release: string | null;
  /** The commit that it was last seen to run; null if that is unknown, and left out before 0.6.0. */
  readonly commit?: string | null;
  /** What the last probe found on the host, kept for the next run. It is null if the host was never probed. */
  readonly machine: Machine | null;
  /** Whether our daemon was installed there, and the host has not left; omitted for a healthy host. */
  readonly deployed?: boolean;
  /** Only a self-managed host has a folder. */
  readonly folder?: FolderOutput;
  /** The device in the tailnet; omitted without a tailnet. */
  readonly tailnet?: DeviceOutput | null;
}

/** Describes a host's device in the tailnet. */
export interface DeviceOutput {
  /** MagicDNS name. */
  readonly name: string | null;
  readonly addresses: readonly string[];
  readonly tags: readonly string[];
  /** This is null if the key does not expire, as for every tagged device. */
  readonly keyExpiry: string | null;
}

export interface DiscoveryNode {
  readonly number: number;
  readonly loopback: string;
  readonly tailscale_ip: string | null;
  readonly p2p_url: string | null;
  readonly direct: string | null;
  /** Port of `direct` that is mapped to the forwarder; null if it is the same port. */
  readonly direct_port: number | null;
  /** The node's own order of paths, or null if it uses the fleet's. */
  readonly methods: readonly string[] | null;
  /** Paths to the node, in the order in which they are tried. */
  readonly paths: readonly Route[];
  readonly tailnet?: DeviceOutput | null;
}

/** The outputs that follow from the list of voters. */
export type VoterOutputs = Pick<
  FleetOutputs,
  "voters" | "quorum" | "peers" | "seeds" | "nodeConf"
> &
  Pick<FleetOutputs["p2pDiscovery"], "entry">;

type PlanOutputs = Omit<
  FleetOutputs,
  | "hosts"
  | "debt"
  | "recap"
  | "report"
  | "tailnet"
  | "startKeys"
  | "nodeKeys"
  | "nodeFolders"
  | "tunnels"
  | "leftNumbers"
  | "stateFormat"
>;

/**
 * Returns the outputs that follow from the plan alone.
 * @param known has the addresses of tunnels, existing or new, and of tailnet devices
 */
export function planOutputs(
  plan: FleetPlan,
  { fleet }: Pick<Inventory, "fleet">,
  known: KnownAddresses,
): PlanOutputs {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const { declared, effective, quorum, margin } = plan.voters;
  const addresses = (names: readonly string[]) => names.flatMap((name) => address(name, plan));
  return {
    ...(plan.fleetId !== undefined && { fleetId: plan.fleetId }),
    peers: addresses([...new Set([...effective, ...plan.relays])].sort()),
    seeds: addresses(effective),
    voters: declared,
    quorum: {
      declared: declared.length,
      effective: effective.length,
      required: quorum,
      margin,
    },
    nodeConf: nodeConfs(plan),
    p2pDiscovery: {
      methods: plan.methods,
      cloudflare_endpoint: known.entry ?? fleet?.cloudflareEndpoint ?? null,
      entry: plan.entry,
      nodes: Object.fromEntries(
        deployed.map((host) => [host.name, discoveryNode(host, plan, known)]),
      ),
    },
  };
}

/**
 * Returns the address at which a new node reaches this host, if it joins the tailnet or has a forwarder like the
 * others.
 */
function address(name: string, plan: FleetPlan): string[] {
  const host = plan.hosts.get(name);
  if (host?.action !== "deploy") return [];
  if (host.forwarded) return [hostPort(host.loopback, host.port)];
  const { tailscale } = host.addresses;
  const newcomer = { addresses: { ...host.addresses, tailscale }, port: host.port };
  const text = peerAddress(newcomer, host, plan.methods);
  return [text ?? hostPort(host.loopback, host.port)];
}

function discoveryNode(
  host: DeployHostPlan,
  { methods }: FleetPlan,
  known: KnownAddresses,
): DiscoveryNode {
  return {
    number: host.number,
    loopback: host.loopback,
    tailscale_ip: host.addresses.tailscale,
    p2p_url: known.nodes[host.name] ?? host.addresses.cloudflare,
    direct: host.addresses.direct,
    direct_port: host.addresses.direct !== null && isMapped(host) ? host.directPort : null,
    methods: host.methods,
    paths: routesTo(host, methods, known),
  };
}

/** Renders node.conf for every deployed host. */
function nodeConfs(plan: FleetPlan): Record<string, string> {
  return Object.fromEntries(
    [...plan.hosts.values()].flatMap((host) =>
      host.action === "deploy" ? [[host.name, renderNodeConf(host.nodeConf)]] : [],
    ),
  );
}
