/** Says which planned paths our own firewall would drop, and what to do about it. Pure. */

import { hostnameOf, pathsTo } from "../../../../hosts/plan/addresses";
import { canDial, isDropped, type Network, reaches } from "../../../../hosts/plan/reach";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { type RelaySettings } from "../../../fleet/settings/features/relay";
import { hostList } from "../../../shared/hostList";

const SHOWN_HOSTS = 4;

/** Returns the commands that give nodes behind NAT an open relay. They are empty if the settings have one already. */
export function stepsToOpenRelay(relay: RelaySettings | null, network: Network): string[] {
  // `--path` cannot add a key to the value `on`, and a plain value would drop the user's own broker.
  const keepsBroker = network.broker?.isOnRelays === false;
  const setting = keepsBroker ? "--path p2p:relay.open true" : "p2p:relay open";
  return relay?.open && !network.broker?.isOnRelays ? [] : [`pulumi config set ${setting}`];
}

export const TURN_ON_FORWARDERS = "turn the forwarders on, as in docs/start/takeover.md";

export const OFFER_RELAYS =
  "give a server a public address and relay_capable: true, and allow direct and relay in the inventory's methods";

function isPlanned(from: DeployHostPlan, to: DeployHostPlan, { plan }: Network): boolean {
  if (to.forwarded) return pathsTo(to, plan.methods).includes("direct");
  const address = from.peerAddresses[from.peers.indexOf(to.name)];
  return address !== undefined && hostnameOf(address) === to.addresses.direct;
}

/**
 * Returns a warning, or undefined if no path is dropped. A path does not count if an open relay stands in for it. In a
 * fleet that has asked for no relays, the tailnet or a tunnel is enough.
 */
export function droppedPathsWarning(
  relay: RelaySettings | null,
  network: Network,
): string | undefined {
  const nodes = [...network.plan.hosts.values()].filter((host) => host.action === "deploy");
  const relays = new Set(nodes.flatMap(({ mailboxes }) => mailboxes));
  const [callers, receivers] = [new Set<string>(), new Set<string>()];
  for (const to of nodes) {
    const isBroker = network.broker?.isOnRelays === true && relays.has(to.name);
    const hasStandIn = (from: DeployHostPlan): boolean =>
      (relays.size === 0 && to.forwarded && canDial(from, to, network)) ||
      (to.spareMailboxes === true && reaches(from, to, network, "tailscale"));
    for (const from of to.addresses.direct === null ? [] : nodes) {
      if (!isDropped(from, to, network)) continue;
      if (!isBroker && (!isPlanned(from, to, network) || hasStandIn(from))) continue;
      callers.add(from.name);
      receivers.add(to.name);
    }
  }
  if (callers.size === 0) return undefined;
  const [from, to] = [callers, receivers].map((names) => hostList([...names].sort(), SHOWN_HOSTS));
  const what = [...receivers].some((name) => relays.has(name)) ? "direct and relayed" : "direct";
  const steps = [
    ...stepsToOpenRelay(relay, network).map((command) => `run \`${command}\``),
    ...(nodes.some(({ forwarded }) => forwarded) ? [] : [TURN_ON_FORWARDERS]),
  ];
  return (
    `our firewall on ${to} drops ${what} connections from ${from}, whose outgoing addresses are unknown, ` +
    `unless p2p:firewall.allow has them. To admit nodes by their certificates, ${steps.join(", and ") || OFFER_RELAYS}`
  );
}
