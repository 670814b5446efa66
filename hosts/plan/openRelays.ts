/**
 * Plans `p2p:relay: open`, in which relays accept nodes from any address. This step changes only each node's mailboxes,
 * the relays at which others can reach it. It runs after the daemons' settings are planned, so turning it on restarts
 * no daemon.
 */

import { type CheckedInventory } from "../checkedInventory";
import { pathsTo } from "./addresses";
import { type Broker, chooseMailboxes, withBroker } from "./mailboxes";
import { type DeployHostPlan, type FleetPlan, type HostPlan } from "./types";

/**
 * Gives the nodes mailboxes on relays that can be dialled without the tailnet. Hosts with a public address get them
 * too, because their firewalls drop direct connections from nodes behind NAT.
 */
export function withOpenRelays(
  plan: FleetPlan,
  fleet: CheckedInventory,
  broker: Broker | null,
): FleetPlan {
  const nodes = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const candidates = publicRelays(nodes, plan, fleet);
  const providerOf = (node: string) => plan.hosts.get(node)?.provider;
  const defaultRelays = withBroker(broker, chooseMailboxes(candidates, 0, providerOf));
  const mailboxesOf = ({ name, methods, mailboxes }: DeployHostPlan): readonly string[] => {
    if (defaultRelays.length === 0 || !(methods ?? plan.methods).includes("relay"))
      return mailboxes;
    if (defaultRelays.includes(name)) return mailboxes;
    const named = (fleet.hosts.get(name)?.relayTargets ?? [])
      .map(({ node }) => node)
      .filter((node) => node !== name && plan.relays.includes(node));
    const order = [...new Set([...named, ...candidates])].filter((node) => node !== name);
    const chosen = withBroker(broker, chooseMailboxes(order, named.length, providerOf));
    // Relays that the host's entry names are kept. If none of them is a public relay, a default relay is added.
    const hasPublicRelay = chosen.some(
      (relay) => candidates.includes(relay) || defaultRelays.includes(relay),
    );
    return hasPublicRelay ? chosen : [...chosen, ...defaultRelays.slice(0, 1)];
  };
  const relaysInUse = new Set(nodes.flatMap(mailboxesOf));
  const hosts = new Map<string, HostPlan>(plan.hosts);
  for (const host of nodes) {
    const mailboxes = mailboxesOf(host);
    const isOpen = relaysInUse.has(host.name) && pathsTo(host, plan.methods).includes("direct");
    hosts.set(host.name, {
      ...host,
      mailboxes,
      ...(host.mailboxes.length === 0 && mailboxes.length > 0 && { spareMailboxes: true }),
      ...(isOpen && { openRelay: true }),
    });
  }
  return { ...plan, hosts };
}

/**
 * Returns the hosts that may relay without the tailnet: those with `relay_capable`, or else voters, or else other
 * servers. A public address is preferred to a tunnel, which depends on another service.
 */
function publicRelays(
  nodes: readonly DeployHostPlan[],
  { methods }: FleetPlan,
  fleet: CheckedInventory,
): string[] {
  const groupsByPreference = (["direct", "cloudflare"] as const).flatMap((path) => {
    const reachable = nodes.filter((host) => !host.relay && pathsTo(host, methods).includes(path));
    const allowed = reachable.filter(({ name }) => !fleet.hosts.get(name)?.refusesToRelay);
    return [
      allowed.filter(({ relayHub }) => relayHub),
      allowed.filter(({ voter }) => voter),
      allowed.filter(({ container }) => !container),
    ];
  });
  return groupsByPreference.find((hosts) => hosts.length > 0)?.map(({ name }) => name) ?? [];
}
