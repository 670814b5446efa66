/** The fleet's monitors, as a command reaches them. */

import { type FleetPlan } from "../../hosts/plan/types";
import { chooseMonitors, type Monitors } from "../../components/fleet/monitors";
import { planOrErrors, readInventory } from "../inventoryFile";
import { type InventoryOptions } from "../remote/target";
import { loadStackContext } from "../stack/settings";
import { UsageError } from "../usageError";

export interface MonitoredFleet {
  readonly plan: FleetPlan;
  /** The monitor that sends messages is first. */
  readonly monitors: Monitors;
}

/**
 * @returns undefined, with its errors on standard error and exit code 1, where the inventory cannot be used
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
