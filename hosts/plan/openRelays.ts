/**
 * Plans `p2p:relay: open`. It changes only where nodes have their mailboxes, after the daemons' settings are planned, so
 * turning it on restarts no daemon.
 */

import { type CheckedInventory } from "../checkedInventory";
import { pathsTo } from "./addresses";
import { type Broker, chooseMailboxes, withBroker } from "./mailboxes";
import { type DeployHostPlan, type FleetPlan, type HostPlan } from "./types";

/**
 * Gives the nodes mailboxes on relays that can be dialled without the tailnet. Servers get them too, because their
 * firewalls drop a leader or worker behind NAT.
 */
export function withOpenRelays(
  plan: FleetPlan,
  fleet: CheckedInventory,
  broker: Broker | null,
): FleetPlan {
  const nodes = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  const pool = publicRelays(nodes, plan, fleet);
  const providerOf = (node: string) => plan.hosts.get(node)?.provider;
  const usual = withBroker(broker, chooseMailboxes(pool, 0, providerOf));
  const mailboxesOf = ({ name, methods, mailboxes }: DeployHostPlan): readonly string[] => {
    if (usual.length === 0 || !(methods ?? plan.methods).includes("relay")) return mailboxes;
    if (usual.includes(name)) return mailboxes;
    const named = (fleet.hosts.get(name)?.relayTargets ?? [])
      .map(({ node }) => node)
      .filter((node) => node !== name && plan.relays.includes(node));
    const order = [...new Set([...named, ...pool])].filter((node) => node !== name);
    const chosen = withBroker(broker, chooseMailboxes(order, named.length, providerOf));
    // The relays that an entry names stay, even if only the tailnet reaches them.
    const isIndependent = chosen.some((relay) => pool.includes(relay) || usual.includes(relay));
    return isIndependent ? chosen : [...chosen, ...usual.slice(0, 1)];
  };
  const used = new Set(nodes.flatMap(mailboxesOf));
  const hosts = new Map<string, HostPlan>(plan.hosts);
  for (const host of nodes) {
    const mailboxes = mailboxesOf(host);
    const isOpen = used.has(host.name) && pathsTo(host, plan.methods).includes("direct");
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
  const choices = (["direct", "cloudflare"] as const).flatMap((path) => {
    const able = nodes.filter((host) => !host.relay && pathsTo(host, methods).includes(path));
    const allowed = able.filter(({ name }) => !fleet.hosts.get(name)?.refusesToRelay);
    return [
      allowed.filter(({ relayHub }) => relayHub),
      allowed.filter(({ voter }) => voter),
      allowed.filter(({ container }) => !container),
    ];
  });
  return choices.find((hosts) => hosts.length > 0)?.map(({ name }) => name) ?? [];
}
