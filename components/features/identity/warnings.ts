/** Warnings about the roles that an inventory gives. Pure. */

import { type FleetPlan } from "../../../hosts/plan/types";
import { findProvider } from "../../../hosts/providers";

/** Returns a warning about voters and leaders at providers whose containers run on other people's machines. */
export function rentedVotersWarning({ hosts }: Pick<FleetPlan, "hosts">): string | undefined {
  const rented = [...hosts.values()]
    .filter((host) => host.action === "deploy" && (host.voter || host.coordinator))
    .filter(({ provider }) => findProvider(provider)?.container)
    .map(({ name }) => name);
  return rented.length === 0
    ? undefined
    : `voters and the leader may do everything in the fleet, and whoever rents out their machines can read their disks: ${rented.join(", ")} (see docs/security/overview.md)`;
}

/** Returns a warning about workers through which daemons in their own relay mode would get commands. */
export function workerRelaysWarning(plan: FleetPlan): string | undefined {
  const isUsed = plan.hosts
    .values()
    .some((host) => host.action === "deploy" && host.relayAddresses.length > 0);
  const workers = plan.relays.filter(
    (name) => name !== plan.coordinator && !plan.voters.declared.includes(name),
  );
  return isUsed && workers.length > 0
    ? `relays that are not voters cannot pass commands on to daemons in relay mode: ${workers.join(", ")}; turn p2p:relay on, or move relay_capable to voters`
    : undefined;
}
