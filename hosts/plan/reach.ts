/** Predicts from the plan whether two nodes can connect, given the firewall's rules and the outage of one service. */

import { isPrivate, pathsTo } from "./addresses";
import { type FirewallSettings, hasFirewall, sourcesIn } from "./firewall";
import { type Broker, brokerName } from "./mailboxes";
import { type DeployHostPlan, type FleetPlan } from "./types";

/** Holds the fleet-wide settings that decide whether two nodes can connect. */
export interface Network {
  readonly plan: FleetPlan;
  readonly firewall: FirewallSettings | null;
  readonly broker: Broker | null;
  /** Says whether `p2p:firewall.allow` is known to admit one host at another. @default it is not */
  readonly isAllowed?: (from: DeployHostPlan, to: DeployHostPlan) => boolean;
}

/** Names a service that is down. A relay is written as `relay:<name>`, as in the forwarders' reports. */
export type Outage = "tailscale" | "cloudflare" | `relay:${string}`;

/** Returns whether the address from which one host dials another is known, so that a firewall rule can name it. */
function hasKnownSource(from: DeployHostPlan, to: DeployHostPlan, plan: FleetPlan): boolean {
  if (from.container || from.relay || !sourcesIn(plan).get(from.name)?.length) return false;
  if (from.addresses.direct !== null) return true;
  // Otherwise the two have to share a private network.
  const { host: sshAddress } = from.connection;
  return (
    sshAddress !== from.addresses.tailscale &&
    isPrivate(sshAddress) &&
    isPrivate(to.addresses.direct ?? "")
  );
}

/** Returns whether the firewall of `to` drops direct connections from `from`, as far as their source is known. */
export function isDropped(from: DeployHostPlan, to: DeployHostPlan, network: Network): boolean {
  // Rented containers lack the privilege to set firewall rules, so they have none.
  if (from === to || to.container || !hasFirewall(to, network.firewall)) return false;
  return !to.openRelay && !hasKnownSource(from, to, network.plan) && !network.isAllowed?.(from, to);
}

/** Returns whether one host can connect to another without a relay. */
export function canDial(
  from: DeployHostPlan,
  to: DeployHostPlan,
  network: Network,
  down?: Outage,
): boolean {
  const isOnTailnet = from.addresses.tailscale !== null || from.planned.includes("tailscale");
  const works = { tailscale: isOnTailnet, cloudflare: true, direct: !isDropped(from, to, network) };
  return (
    from === to || pathsTo(to, network.plan.methods).some((path) => path !== down && works[path])
  );
}

/** Returns whether one forwarder reaches another, by itself or over a relay that both can dial. */
export function reaches(
  from: DeployHostPlan,
  to: DeployHostPlan,
  network: Network,
  down?: Outage,
): boolean {
  const { plan, broker } = network;
  const canRelay = (name: string): boolean => {
    const relay = plan.hosts.get(name);
    if (down === `relay:${name}`) return false;
    if (relay?.action !== "deploy") return broker !== null && name === brokerName(broker);
    return [from, to].every((end) =>
      broker?.isOnRelays ? !isDropped(end, relay, network) : canDial(end, relay, network, down),
    );
  };
  return canDial(from, to, network, down) || to.mailboxes.some(canRelay);
}

/** Lists the hosts that an outage separates from the leader. */
export interface CutOff {
  /** It is undefined for nodes that have no path although everything works. */
  readonly down: Outage | undefined;
  readonly hosts: readonly string[];
}

/** Returns, for each single outage, the nodes whose connection to or from the leader would fail. */
export function cutOffByOutage(network: Network): CutOff[] {
  const nodes = [...network.plan.hosts.values()].filter((host) => host.action === "deploy");
  const leader = nodes.find(({ coordinator }) => coordinator);
  if (!leader?.forwarded) return [];
  const relays = new Set(nodes.flatMap(({ mailboxes }) => mailboxes));
  relays.delete(leader.name);
  const cutOffDuring = (down?: Outage): string[] =>
    nodes
      .filter(
        (node) => !reaches(node, leader, network, down) || !reaches(leader, node, network, down),
      )
      .map(({ name }) => name);
  const alwaysCutOff = cutOffDuring();
  const outages: Outage[] = ["tailscale", "cloudflare"];
  for (const relay of [...relays].sort()) outages.push(`relay:${relay}`);
  return [
    { down: undefined, hosts: alwaysCutOff },
    ...outages.map((down) => ({
      down,
      hosts: cutOffDuring(down).filter(
        (name) => !alwaysCutOff.includes(name) && down !== `relay:${name}`,
      ),
    })),
  ].filter(({ hosts }) => hosts.length > 0);
}
