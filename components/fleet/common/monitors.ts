/** Chooses the hosts that run Prometheus and Alertmanager. Pure. */

import { hasFolder } from "../../../hosts/plan/selfManaged";
import { type DeployHostPlan, type FleetPlan } from "../../../hosts/plan/types";

/** Two monitors detect each other's failure; a third would add nothing. */
const MAX_MONITORS = 2;

/** The first one sends messages; the second one does while the first fails. */
export type Monitors = readonly DeployHostPlan[];

/**
 * Returns the hosts that the settings name. By default it returns a voter and the leader, of different providers if
 * possible, so that the failure of a whole provider is reported. The leader is second, so that the message about its
 * own failure need not wait for a takeover.
 */
export function chooseMonitors(plan: FleetPlan, named: readonly string[]): Monitors {
  const deployed = (name: string): DeployHostPlan[] => {
    const host = plan.hosts.get(name);
    return host?.action === "deploy" && !hasFolder(host) ? [host] : [];
  };
  if (named.length > 0) return named.flatMap(deployed).slice(0, MAX_MONITORS);
  const leader = plan.coordinator === null ? [] : deployed(plan.coordinator);
  const voters = plan.voters.effective.flatMap(deployed).filter(({ container }) => !container);
  const main = leader[0] ?? voters[0];
  if (!main) return [];
  const others = voters.filter(({ name }) => name !== main.name);
  const partner = others.find(({ provider }) => provider !== main.provider) ?? others[0];
  if (!partner) return [main];
  return leader.length > 0 ? [partner, main] : [main, partner];
}

/** Returns a message for each name in the settings that cannot be a monitor. */
export function unusableMonitors(plan: FleetPlan, named: readonly string[]): string[] {
  return named.flatMap((name) => {
    const host = plan.hosts.get(name);
    if (host?.action === "deploy" && !hasFolder(host)) return [];
    const why =
      host?.action === "deploy" && host.byInstaller
        ? "it is a Mac"
        : host
          ? `it is not deployed (${host.reason})`
          : "the inventory has no such host";
    return [`p2p:monitoring.hosts: ${JSON.stringify(name)} cannot be a monitor: ${why}`];
  });
}
