/** Fits a lab's machines to its options. Pure. */

import { loadInventory } from "../../hosts/inventory";
import { type Machine } from "../hosts/machine";
import { type LabOptions } from "./options";

/**
 * Returns the machines that the lab boots. The lab puts a machine behind NAT by itself only if the fleet can work that
 * way, which takes the relay or the team's own tailnet. A file of the user's decides for itself.
 */
export function fittedMachines(
  machines: readonly Machine[],
  inventory: string,
  options: LabOptions,
): Machine[] {
  const hasOwnTailnet = options.inUse === true && options.with?.includes("tailnet") === true;
  const hasRelay = options.relay === true && !options.inUse && options.inventory === undefined;
  const keepsNat = options.machines !== undefined || hasOwnTailnet || hasRelay;
  const atHome = hasOwnTailnet ? loadInventory(inventory, "inventory").plan?.coordinator : null;
  return machines.map(({ nat, ...machine }) => ({
    ...machine,
    ...(options.inUse && { modules: true }),
    ...(((nat && keepsNat) || machine.name === atHome) && { nat: true }),
  }));
}
