/** Rules about relays and the hosts that depend on them. */

import { type CheckedInventory } from "../checkedInventory";
import { cite, quote, type Report } from "../finding";
import { isPrivate, isRelayed } from "../plan/addresses";
import { type DeployHostPlan, type FleetPlan } from "../plan/types";

export function relayRules(fleet: CheckedInventory, plan: FleetPlan): Report[] {
  const deployed = [...plan.hosts.values()].filter((host) => host.action === "deploy");
  return [
    ...deployed.flatMap((host) => targetRules(host, fleet, plan)),
    ...deployed.flatMap((host) => pathRules(host)),
    ...(hasHub(fleet, plan) ? oneProvider(deployed, plan) : votersRelay(deployed, plan)),
  ];
}

function targetRules(
  plan: DeployHostPlan,
  fleet: CheckedInventory,
  fleetPlan: FleetPlan,
): Report[] {
  const host = fleet.hosts.get(plan.name);
  if (!host) return [];
  const faults = host.relayTargets.flatMap(({ key, node }) => {
    const why = unusable(node, fleet, fleetPlan);
    return why === undefined ? [] : [{ key, node, why }];
  });
  // Named relays are only preferred; the fleet's other relays are used if they fail.
  const isLost =
    plan.relay &&
    plan.relays.length === 0 &&
    (host.relayTargets.length > 0 || plan.transport.kind === "relay");
  const reports: Report[] = faults.map(({ key, node, why }) => ({
    code: isLost ? ("relay-unusable" as const) : ("relay-target" as const),
    path: ["hosts", host.name, key],
    message: `${quote(node)} cannot relay: ${why}`,
    ...(fleet.hosts.has(node) ? usable(fleetPlan) : fleet.suggestName(node)),
  }));
  if (isLost && faults.length === 0) {
    reports.push({
      code: "relay-unusable",
      path: ["hosts", host.name],
      atKey: true,
      message: `the host is in relay mode (${plan.relayReason}), and no deployed host can relay for it`,
      hint: "set relay_capable: true on a host that others can reach",
    });
  }
  return reports;
}

function usable(plan: FleetPlan): { hint?: string } {
  if (plan.relays.length === 0) return {};
  return { hint: `relays of this fleet: ${plan.relays.slice(0, 5).join(", ")}` };
}

function unusable(node: string, fleet: CheckedInventory, plan: FleetPlan): string | undefined {
  if (plan.relays.includes(node)) return undefined;
  const host = fleet.hosts.get(node);
  const decision = plan.hosts.get(node);
  if (!host || !decision) return "no such host";
  if (decision.action !== "deploy") return `it is not deployed (${cite(decision.reason)})`;
  if (!host.relayCapable) return "relay_capable is not true";
  if (isRelayed(host)) return "it is in relay mode itself";
  return "others cannot reach it";
}

function pathRules(host: DeployHostPlan): Report[] {
  const { kind } = host.transport;
  if (kind !== "none" && kind !== "relay") return [];
  const isOffPath = Object.values(host.addresses).some((address) => address !== null);
  if (isOffPath && kind === "relay") return [];
  const what = isOffPath
    ? "p2p_discovery.methods has none of the paths that lead here"
    : "no tailnet address, tunnel or public address";
  return [
    {
      code: "no-address",
      path: ["hosts", host.name],
      atKey: true,
      message:
        kind === "relay"
          ? `${what}: others reach this node through a relay only`
          : `${what}: others cannot reach this node`,
      hint: isOffPath ? "add the path to p2p_discovery.methods" : addressHint(host),
    },
  ];
}

function addressHint({ connection, networking }: DeployHostPlan): string {
  return isPrivate(connection.host) && networking !== "userspace"
    ? `if the other nodes reach its private address, set p2p_public_host: ${connection.host}; else fleet sync tailscale`
    : "fleet sync tailscale";
}

/** Returns whether the plan's relays are hosts with `relay_capable`, not voters as a substitute. */
function hasHub(fleet: CheckedInventory, plan: FleetPlan): boolean {
  return plan.relays.some((name) => fleet.hosts.get(name)?.relayCapable);
}

function votersRelay(deployed: readonly DeployHostPlan[], plan: FleetPlan): Report[] {
  const clients = deployed.filter((host) => host.relay).map(({ name }) => name);
  const [first] = clients;
  if (first === undefined || plan.relays.length === 0) return [];
  return [
    {
      code: "relay-voters",
      path: ["hosts", first],
      atKey: true,
      message: `no deployed host has relay_capable: true, so the voters (${named(plan.relays)}) relay for ${named(clients)}`,
      hint: "set relay_capable: true on a host that others can reach",
    },
  ];
}

function named(names: readonly string[]): string {
  const shown = names.slice(0, 5).join(", ");
  return names.length > 5 ? `${shown} and ${names.length - 5} more` : shown;
}

function oneProvider(deployed: readonly DeployHostPlan[], plan: FleetPlan): Report[] {
  const providers = new Set(plan.relays.map((name) => plan.hosts.get(name)?.provider));
  const clients = deployed.filter((host) => host.relay).length;
  const [provider] = providers;
  const [first] = plan.relays;
  if (providers.size !== 1 || clients === 0 || first === undefined) return [];
  const isAlone = plan.relays.length === 1;
  // Two hosts of unknown providers may be at different ones.
  if (provider === "unknown" && !isAlone) return [];
  const what = isAlone
    ? `${first} is the only relay`
    : `all relays (${plan.relays.slice(0, 5).join(", ")}) are at ${provider}`;
  return [
    {
      code: "relays-one-provider",
      path: ["hosts", first, "relay_capable"],
      message: `${what}: its failure cuts off ${clients} relayed ${clients === 1 ? "host" : "hosts"}`,
      hint: "set relay_capable: true on a host of another provider",
    },
  ];
}
