/**
 * Identifies self-managed hosts (`p2p_managed: false`). They belong to the fleet, but their owners install them by
 * hand.
 */

import { type PlannedAction, type DeployHostPlan, type FleetPlan, type HostPlan } from "./types";

/** Plans and outputs show one of these actions for each host. A self-managed host is shown as `member`. */
export type ShownAction = PlannedAction | "member";

export function isSelfManaged(host: HostPlan | undefined): boolean {
  return host?.action === "deploy" && host.selfManaged === true;
}

export function selfManagedHosts({ hosts }: Pick<FleetPlan, "hosts">): DeployHostPlan[] {
  return [...hosts.values()].filter((host): host is DeployHostPlan => isSelfManaged(host));
}

/**
 * Returns whether the host is installed from a generated installer folder (`fleet outputs --format node`), either by
 * hand or by `up`.
 */
export function hasFolder(host: HostPlan | undefined): boolean {
  return host?.action === "deploy" && Boolean(host.selfManaged ?? host.byInstaller);
}

/** Returns whether the host runs the metrics exporter. Of the hosts with a folder, only Macs do. */
export function hasExporter(host: DeployHostPlan): boolean {
  return !hasFolder(host) || host.supervisor === "launchd";
}

export function hostsWithFolder({ hosts }: Pick<FleetPlan, "hosts">): DeployHostPlan[] {
  return [...hosts.values()].filter((host): host is DeployHostPlan => hasFolder(host));
}

export function selfManagedVoters(plan: Pick<FleetPlan, "hosts">): string[] {
  return selfManagedHosts(plan).flatMap(({ name, voter }) => (voter ? [name] : []));
}

export function shownAction(host: HostPlan): ShownAction {
  return isSelfManaged(host) ? "member" : host.action;
}
