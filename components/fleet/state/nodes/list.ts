/** Renders the forwarders' list of nodes, which is the same text on all hosts. */

import { hostPort } from "../../../../hosts/plan/addresses";
import { alikeDevices, deviceName } from "../../../../hosts/plan/deviceName";
import { tagOf } from "../../../../hosts/plan/fleetId";
import { brokersAmong } from "../../../../hosts/plan/mailboxes";
import { type DeployHostPlan, type FleetPlan } from "../../../../hosts/plan/types";
import { type NodeEntry } from "../identity";
import { isMapped, knownAddresses, type KnownAddresses } from "./routes";

export type { NodeEntry };

/** Voters and the leader have the role `voter`. payload/forwarder/auth/roles.py has what each role may ask. */
export type Role = "voter" | "worker";

/** When a leader that is cut off stops its services: payload/forwarder/leader/fence.py. */
export interface Fence {
  /** For how long a quorum of the witnesses may have missed it. */
  readonly seconds: number;
  readonly standby: string;
  /** The voters that a failover asks. */
  readonly witnesses: readonly string[];
  readonly quorum: number;
}

export interface NodeList {
  readonly head: {
    readonly methods: readonly string[];
    /** Files follow `methods` too. Otherwise they prefer the tailnet and the direct path to a tunnel. */
    readonly keepsOrder?: true;
    readonly entry?: string;
    readonly leader?: { readonly node: string; readonly term: number; readonly fence?: Fence };
    readonly brokers?: object;
    /** Which nodes that joined by a start script are admitted. */
    readonly guests?: object;
    readonly serial?: number;
  };
  readonly nodes: Readonly<Record<string, NodeEntry>>;
}

/** @param term of the plan's leader; without it the list names no leader */
export function listNodes(
  plan: FleetPlan,
  known: KnownAddresses,
  term?: number,
  fence?: Fence,
): NodeList {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const alike = alikeDevices(plan);
  const relays = [...new Set(deployed.flatMap(({ mailboxes }) => mailboxes))].sort();
  const brokers = brokersAmong(relays, known.broker ?? null);
  const entries = deployed.map((host): [string, NodeEntry] => {
    // If two devices have the same name, the inventory's address is used.
    const device = deviceName(host.name, plan.fleetId);
    const deviceTag = tagOf(host.authKey.class, plan.fleetId);
    const isNamed = known.joins === true && !alike.has(device);
    return [host.name, nodeEntry(host, known, isNamed ? { device, deviceTag } : {})];
  });
  const head = {
    methods: plan.methods.filter(
      (method) => method !== "none" && (method !== "relay" || relays.length > 0),
    ),
    ...(known.statesMethods && entries.some(([, node]) => node.cloudflare)
      ? { keepsOrder: true as const }
      : {}),
    ...(known.entry === null ? {} : { entry: known.entry }),
    ...(term === undefined || plan.coordinator === null
      ? {}
      : { leader: { node: plan.coordinator, term, ...(fence && { fence }) } }),
    ...(Object.keys(brokers).length === 0 ? {} : { brokers }),
  };
  return { head, nodes: Object.fromEntries(entries) };
}

/** Returns the list without these URLs of tunnels. */
export function withoutUrls({ head, nodes }: NodeList, urls: readonly string[]): NodeList {
  const entries = Object.entries(nodes).map(([name, node]): [string, NodeEntry] => [
    name,
    urls.includes(node.cloudflare ?? "") ? { ...node, cloudflare: undefined } : node,
  ]);
  return {
    head: urls.includes(head.entry ?? "") ? { ...head, entry: undefined } : head,
    nodes: Object.fromEntries(entries),
  };
}

/** Writes one line for each node, so that a diff shows which nodes differ. */
export function formatNodes({ head, nodes }: NodeList, learn: boolean): string {
  const { brokers, ...rest } = head;
  const start = JSON.stringify({ ...rest, ...(learn ? { learn } : {}), brokers });
  const lines = Object.keys(nodes)
    .sort()
    .map((name) => `  ${JSON.stringify(name)}: ${JSON.stringify(nodes[name])}`);
  return `${start.slice(0, -1)},"nodes":{\n${lines.join(",\n")}\n}}\n`;
}

/** Returns whether every forwarder measures its paths to this node, and has metrics for them. */
export function isWatched(host: DeployHostPlan): boolean {
  return Boolean(
    host.voter ||
    host.relayHub ||
    host.openRelay ||
    host.coordinator ||
    host.selfManaged ||
    host.byInstaller,
  );
}

function nodeEntry(
  host: DeployHostPlan,
  known: KnownAddresses,
  device: Pick<NodeEntry, "device" | "deviceTag">,
): NodeEntry {
  const { tailscale, cloudflare, direct } = knownAddresses(host, known);
  return {
    number: host.number,
    port: host.port,
    ...(isWatched(host) ? { watch: true } : {}),
    ...(host.methods === null ? {} : { methods: host.methods }),
    ...device,
    ...(tailscale === null ? {} : { tailscale }),
    ...(cloudflare === null ? {} : { cloudflare }),
    ...(direct === null
      ? {}
      : { direct: isMapped(host) ? hostPort(direct, host.directPort) : direct }),
    ...(host.mailboxes.length === 0 ? {} : { relay: host.mailboxes }),
  };
}
