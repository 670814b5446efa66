/** Works out which planned paths connect two nodes, given our firewall's rules and an outage. Pure. */

import { isPrivate, pathsTo } from "./addresses";
import { type FirewallSettings, hasFirewall, sourcesIn } from "./firewall";
import { type Broker, brokerName } from "./mailboxes";
import { type DeployHostPlan, type FleetPlan } from "./types";

/** Has what decides on a connection, besides the two nodes. */
export interface Network {
  readonly plan: FleetPlan;
  readonly firewall: FirewallSettings | null;
  readonly broker: Broker | null;
  /** True with `p2p:identity: required`, without which no relay's port is opened. */
  readonly requiresCertificates: boolean;
}

/** A service that is down. A relay is named as in the forwarders' reports. */
export type Outage = "tailscale" | "cloudflare" | `relay:${string}`;

/** Returns whether the address from which one host dials another is known, so that a firewall rule can name it. */
function hasKnownSource(from: DeployHostPlan, to: DeployHostPlan, plan: FleetPlan): boolean {
  if (from.container || from.relay || !sourcesIn(plan).get(from.name)?.length) return false;
  const { host: login } = from.connection;
  const sharesNetwork =
    login !== from.addresses.tailscale && isPrivate(login) && isPrivate(to.addresses.direct ?? "");
  return from.addresses.direct !== null || sharesNetwork;
}

/** Returns whether our firewall drops one host at another's public address. It cannot tell whom `allow` names. */
export function isDropped(from: DeployHostPlan, to: DeployHostPlan, network: Network): boolean {
  // Rented containers may not change their network, so they get no rules.
  if (from === to || to.container || !hasFirewall(to, network.firewall)) return false;
  return !(to.openRelay && network.requiresCertificates) && !hasKnownSource(from, to, network.plan);
}

function dials(from: DeployHostPlan, to: DeployHostPlan, network: Network, down?: Outage): boolean {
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
  const carries = (name: string): boolean => {
    const relay = plan.hosts.get(name);
    if (down === `relay:${name}`) return false;
    if (relay?.action !== "deploy") return broker !== null && name === brokerName(broker);
    return [from, to].every((end) =>
      broker?.isOnRelays ? !isDropped(end, relay, network) : dials(end, relay, network, down),
    );
  };
  return dials(from, to, network, down) || to.mailboxes.some(carries);
}

export interface CutOff {
  /** It is undefined for nodes that have no path although everything works. */
  readonly down: Outage | undefined;
  readonly hosts: readonly string[];
}

/** Returns, for each single outage, the nodes that would lose the leader, or that it would lose. */
export function cutOffByOutage(network: Network): CutOff[] {
  const nodes = [...network.plan.hosts.values()].filter((host) => host.action === "deploy");
  const leader = nodes.find(({ coordinator }) => coordinator);
  if (!leader?.forwarded) return [];
  const relays = new Set(nodes.flatMap(({ mailboxes }) => mailboxes));
  relays.delete(leader.name);
  const lostIn = (down?: Outage): string[] =>
    nodes
      .filter((one) => !reaches(one, leader, network, down) || !reaches(leader, one, network, down))
      .map(({ name }) => name);
  const always = lostIn();
  const outages: Outage[] = ["tailscale", "cloudflare"];
  for (const relay of [...relays].sort()) outages.push(`relay:${relay}`);
  return [
    { down: undefined, hosts: always },
    ...outages.map((down) => ({
      down,
      hosts: lostIn(down).filter((name) => !always.includes(name) && down !== `relay:${name}`),
    })),
  ].filter(({ hosts }) => hosts.length > 0);
}
