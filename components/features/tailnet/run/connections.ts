/**
 * Lists the connections over the tailnet that a run must not cut: its own SSH, and the last paths between nodes. Pure.
 * Example: hub-1 reaches vast-1 only over the tailnet, so that connection is listed. The one to hub-2 is not, because
 * its forwarder has measured a direct path too.
 * Rules: components/features/tailnet/README.md#who-reaches-whom
 */

import { isIP } from "node:net";
import { deployedHosts } from "../../../../hosts/plan/action";
import {
  type Connection,
  type DeployHostPlan,
  type FleetPlan,
  type Jump,
} from "../../../../hosts/plan/types";
import { type Task } from "../../../fleet/run/task";
import { counts } from "../../../fleet/voters/quorum";
import { type Facts } from "../../../host/facts";
import { isNameOf, looksLikeTailnet } from "../../../host/join";
import { contains } from "../../../shared/addressRanges";
import { type NeededConnection } from "../access/cutOff";
import { type Peer } from "../access/selectors";
import { type HostDevices } from "../hostDevices";
import { reachesWithoutTailnet } from "../otherPaths";

export interface TailnetTopology {
  readonly plan: FleetPlan;
  readonly hosts: HostDevices;
  readonly peers: readonly Peer[];
  /** The tailnet addresses of the machine that makes the run. */
  readonly operator: readonly string[];
  /** The ports that our grants open now. A node that is about to change its port listens on one of them. */
  readonly grantedPorts: readonly number[];
}

/** Returns the run's SSH connections to the hosts that stay, also to those that do not answer now. */
export function sshConnections(
  tasks: readonly Task[],
  { plan, hosts, peers, operator }: TailnetTopology,
): NeededConnection[] {
  const unknown = (name: string): Peer => ({
    name,
    kind: "unknown",
    tags: [],
    addresses: isIP(name) ? [name] : [],
  });
  const findPeer = (host: string): Peer | undefined =>
    peers.find(({ addresses, dnsName }) => addresses.includes(host) || isNameOf(host, dnsName)) ??
    peers.find(({ kind, name }) => kind === "subnet" && contains(name, host));
  const peerAt = (address: string): Peer => findPeer(address) ?? unknown(address);
  const hop = (
    from: Peer | undefined,
    to: Peer | undefined,
    { host, port, user }: Connection | Jump,
  ) => (from && to && from !== to ? [{ from, to, port, login: user, isByName: !isIP(host) }] : []);
  // An address in Tailscale's range may belong to another network of this machine, so a known device is preferred.
  const controllerPeers = operator.map(peerAt);
  const controller = controllerPeers.find(({ kind }) => kind === undefined) ?? controllerPeers[0];

  return tasks
    .filter(({ name }) => plan.hosts.get(name)?.action === "deploy")
    .flatMap(({ name, connection, facts }) => {
      const { host, jump } = connection;
      const session = facts?.sshSession;
      const hopToJumpHost = jump ? hop(controller, findPeer(jump.host), jump) : [];
      const target = findPeer(host);
      if (session?.tailnetPeer) {
        const device = target?.kind === "subnet" ? target : (hosts.get(name)?.peer ?? target);
        return [
          ...hopToJumpHost,
          ...hop(peerAt(session.tailnetPeer), device, { ...connection, port: session.port }),
        ];
      }
      // A subnet router hides the client from the host.
      if (session && target?.kind !== "subnet") return hopToJumpHost;
      const source = jump ? (hosts.get(jump.name ?? "")?.peer ?? findPeer(jump.host)) : controller;
      // The host has answered at a tailnet address, so the connection comes from some device, even if it is unknown.
      const hasAnswered = facts !== undefined && looksLikeTailnet(host, target?.dnsName);
      const assumed = hasAnswered ? unknown(jump ? "the jump host" : "this machine") : undefined;
      return [...hopToJumpHost, ...hop(source ?? assumed, target, connection)];
    });
}

/** Says how a node is reached. A daemon behind a forwarder and one without cannot reach each other. */
interface Listener {
  readonly isForwarded: boolean;
  readonly port: number;
}

interface Node {
  readonly peer: Peer;
  readonly host: DeployHostPlan | undefined;
  readonly facts: Facts | undefined;
  readonly now: Listener;
  readonly after: Listener;
}

const isForwarded = (facts: Facts): boolean => Boolean(facts.paths && facts.release.good);

/** Returns each node that has a daemon, with how it listens now and how it will listen after the run. */
function nodesOf(tasks: readonly Task[], { plan, hosts, grantedPorts }: TailnetTopology): Node[] {
  const deployed = deployedHosts(plan);
  const byName = new Map(tasks.map((task) => [task.name, task]));
  return [...hosts].flatMap(([name, { peer }]): Node[] => {
    const host = deployed.find((one) => one.name === name);
    // A skipped host has no plan, and is taken to have the others' ports.
    const planForPorts = host ?? deployed[0];
    const { facts, activate } = byName.get(name) ?? {};
    if (!planForPorts || (facts && !facts.oldDaemon && facts.release.current === null)) return [];
    const wanted = { isForwarded: planForPorts.forwarded, port: planForPorts.networkPort };
    const withoutForwarder = { isForwarded: false, port: planForPorts.port };
    if (!facts) {
      const lacksForwarder = tasks.some(
        (other) => other.facts && !isForwarded(other.facts) && counts(other.facts, name),
      );
      const assumed = lacksForwarder ? withoutForwarder : wanted;
      return [{ peer, host, facts, now: assumed, after: assumed }];
    }
    const ports = isForwarded(facts)
      ? [wanted.port, ...grantedPorts].filter((port) => port !== withoutForwarder.port)
      : [withoutForwarder.port, ...grantedPorts];
    const port =
      ports.find((one) => facts.listening.some((listener) => listener.port === one)) ?? ports[0];
    const now = { isForwarded: isForwarded(facts), port: port ?? wanted.port };
    const changes = activate?.decision.kind !== "waiting" && activate?.spec.state === "present";
    return [{ peer, host, facts, now, after: changes ? wanted : now }];
  });
}

/** Returns the pairs of nodes between which no other path than the tailnet is known to work. */
export function lastPaths(tasks: readonly Task[], topology: TailnetTopology): NeededConnection[] {
  const nodes = nodesOf(tasks, topology);
  const canConnect = (one: Node, other: Node): boolean =>
    one !== other &&
    one.now.isForwarded === other.now.isForwarded &&
    one.after.isForwarded === other.after.isForwarded;
  return nodes.flatMap((to) => {
    const isByName = isNameOf(to.host?.addresses.direct ?? "", to.peer.dnsName);
    return nodes
      .filter(
        (from) => canConnect(from, to) && (isByName || !hasOtherPath(from, to, topology.plan)),
      )
      .map((from) => ({
        from: from.peer,
        to: to.peer,
        port: to.now.port,
        portAfter: to.after.port,
        isByName,
      }));
  });
}

function hasOtherPath(from: Node, { peer, host, facts, now }: Node, plan: FleetPlan): boolean {
  // Without a forwarder, a daemon has one address for each peer. Old daemons choose it themselves.
  if (!now.isForwarded)
    return host?.addresses.tailscale === null && !facts?.oldDaemon && !from.facts?.oldDaemon;
  return reachesWithoutTailnet(
    { name: from.peer.name, facts: from.facts },
    { name: peer.name, facts },
    plan,
  );
}

/** Returns the nodes whose port changes, split into those that change in this run and those that have to wait. */
export function movingNodes(
  tasks: readonly Task[],
  topology: TailnetTopology,
): { now: string[]; later: string[] } {
  const moving = nodesOf(tasks, topology).filter(
    ({ host, now }) => host && host.networkPort !== now.port,
  );
  const names = (moves: boolean): string[] =>
    moving
      .filter(({ now, after }) => (now.port !== after.port) === moves)
      .map(({ peer }) => peer.name);
  return { now: names(true), later: names(false) };
}
