/** Finds the stack and the inventory with which the steps of `fleet why` and `fleet status` reach a host. */

import { stacksOfHosts } from "../../../components/fleet/run/shard/parts";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type InventoryOptions } from "../remote/target";
import { type StackContext } from "../stack/settings";
import { type StepScope } from "./stepContext";

/** Returns how commands reach a host, which another stack of the fleet may deploy. */
export function invocationsIn(
  { settings, divide }: StackContext,
  plan: FleetPlan,
  { file, stack }: InventoryOptions,
): (host?: string) => StepScope {
  const division = divide?.(plan);
  const owners = division && stacksOfHosts(plan, settings, division.stack);
  return (host = "") => {
    const owner = owners?.get(host);
    const isOfOtherStack = owner !== undefined && owner !== division?.stack;
    return { file, stack: owner ?? stack, votersStack: division?.voters, isOfOtherStack };
  };
}
