/**
 * Corrects the entries that would get a revoked certificate. The run is planned as if they were up to date, so they hold
 * no other host, and a host that has left gets no login, tunnel or tailnet key. Pure.
 */

import { type Inventory } from "../../../hosts/inventory";
import { planFleet, type PlanOptions } from "../../../hosts/plan/planFleet";
import { type RunStart } from "./hooks";

/** Plans the inventory again. A member keeps its present certificate, and any other such host stays gone. */
export function withoutRevoked(
  inventory: Inventory,
  options: PlanOptions,
  revoked: RunStart["revoked"],
): Inventory {
  if (!inventory.fleet || !revoked?.size) return inventory;
  const [hosts, refused] = [new Map(inventory.fleet.hosts), new Map(inventory.fleet.refused)];
  for (const [name, host] of inventory.fleet.hosts) {
    const entry = revoked.get(name);
    if (entry?.kept) {
      const ssh = { ...host.ssh, hostKey: entry.kept.hostKey || null };
      hosts.set(name, { ...host, ssh, keyGeneration: entry.kept.generation });
    } else if (entry) {
      hosts.set(name, { ...host, status: { kind: "inactive", word: "terminated" } });
      refused.set(name, ["its certificate is revoked"]);
    }
  }
  const fleet = { ...inventory.fleet, hosts, refused };
  return { ...inventory, fleet, plan: planFleet(fleet, options) };
}
