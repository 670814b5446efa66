/** Finds the fleet's monitors for a command. */

import { chooseMonitors, type Monitors } from "../../../components/fleet/common/monitors";
import { type FleetPlan } from "../../../hosts/plan/types";
import { planOrErrors, readInventory } from "../inventory/inventoryFile";
import { type InventoryOptions } from "../remote/target";
import { loadStackContext } from "../stack/settings";
import { UsageError } from "../terminal/usageError";

export interface MonitoredFleet {
  readonly plan: FleetPlan;
  /** The monitor that sends messages is first. */
  readonly monitors: Monitors;
}

/**
 * Returns the plan and its monitors. If the inventory is unusable, it prints the errors, sets exit code 1, and returns
 * undefined.
 * @throws UsageError where no host can be a monitor
 */
export function findMonitors(options: InventoryOptions): MonitoredFleet | undefined {
  const { file, planOptions, monitors: named } = loadStackContext(options.file, options);
  const planned = planOrErrors(readInventory(file), file, planOptions);
  if (!planned) return undefined;
  const monitors = chooseMonitors(planned.plan, named);
  if (monitors.length === 0) throw new UsageError(`${file} has no host that could be a monitor`);
  return { plan: planned.plan, monitors };
}
