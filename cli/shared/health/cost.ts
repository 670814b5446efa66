/** Adds the prices of the inventory, and the fleet's cost, to the status. Pure. */

import { fleetCost, priceOf } from "../../../components/features/monitoring/cost/cost";
import { type Inventory } from "../../../hosts/inventory";
import { type HostsStatus } from "./fleetStatus";

export function withCost(
  status: HostsStatus,
  { plan, fleet }: Omit<Inventory, "findings">,
): HostsStatus {
  if (!plan || !fleet) return status;
  const hosts = status.hosts.map((host) => ({
    ...host,
    price: priceOf(fleet.hosts.get(host.host)),
  }));
  return { ...status, hosts, cost: fleetCost(hosts, plan, fleet) };
}
