/**
 * Warns about daemons that anybody can reach, and about hosts that firewalls cannot admit because their IP address is
 * unknown.
 */

import { quote, type Report } from "../finding";
import { FIREWALL_ON, unnamedBrokerClients, unnamedSources } from "../plan/firewall";
import { type PlanOptions } from "../plan/planFleet";
import { type FleetPlan } from "../plan/types";

export function exposureRules(plan: FleetPlan, { firewall, broker }: PlanOptions): Report[] {
  const exposed = [...plan.hosts.values()].flatMap((host): Report[] => {
    if (host.action !== "deploy" || host.exposure !== "all, exposed") return [];
    const why =
      host.supervisor === "launchd" ? "macOS gets no rules of ours" : "p2p:firewall is off here";
    return [
      {
        code: "exposed",
        path: ["hosts", host.name],
        atKey: true,
        message: `anybody who reaches port ${host.port} can change the daemon's state: it listens on ${host.listen}, and ${why}`,
        hint: "close its ports by another firewall, or turn p2p:paths on: the daemon then listens on the loopback alone",
      },
    ];
  });
  if (firewall === null) return exposed;
  const directOnly = new Set(unnamedSources(plan));
  const brokerClients = broker?.isOnRelays
    ? unnamedBrokerClients(plan, firewall ?? FIREWALL_ON)
    : [];
  const unknownSources = [...new Set([...directOnly, ...brokerClients])].map((name): Report => {
    const host = plan.hosts.get(name);
    const address = host?.action === "deploy" ? host.connection.host : "";
    const why =
      address === ""
        ? "it has no address"
        : `${quote(address)} is a name, or a gateway of several hosts`;
    const problem = directOnly.has(name)
      ? "it has only the direct path, and the other hosts' firewalls cannot allow it"
      : "it depends on a broker, and the relays' firewalls cannot allow it";
    const alternative = directOnly.has(name) ? "join it to the tailnet" : "set p2p:relay to open";
    return {
      code: "unnamed-source",
      path: ["hosts", name, "ssh_host"],
      message: `${problem}: ${why}`,
      hint: `put the address from which it comes into p2p:firewall.allow, or ${alternative}`,
    };
  });
  return [...exposed, ...unknownSources];
}
