/** Members of the fleet that their team installs and runs itself (`p2p_managed: false`). */

import { type Action, type DeployHostPlan, type FleetPlan, type HostPlan } from "./types";

/** What plans and outputs call the treatment of a host; `member` is that of a self-managed one. */
export type ShownAction = Action | "member";

export function isSelfManaged(host: HostPlan | undefined): boolean {
  return host?.action === "deploy" && host.selfManaged === true;
}

export function selfManagedHosts({ hosts }: Pick<FleetPlan, "hosts">): DeployHostPlan[] {
  return [...hosts.values()].filter((host): host is DeployHostPlan => isSelfManaged(host));
}

/** Returns whether the host is installed from a folder, by its team or by a run. Such a host has no exporter. */
export function hasFolder(host: HostPlan | undefined): boolean {
  return host?.action === "deploy" && Boolean(host.selfManaged ?? host.byInstaller);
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
