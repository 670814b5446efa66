/** Collects what `fleet why` and `fleet status` both need to name a host's next command. */

import { factsOf } from "../../components/fleet/commandDecision";
import { stacksOfHosts } from "../../components/fleet/shard/parts";
import { type ProbeResult } from "../../components/host/probe/types";
import { type Inventory } from "../../hosts/inventory";
import { type FleetPlan } from "../../hosts/plan/types";
import { type InventoryOptions } from "../remote/target";
import { type StackContext } from "../stack/settings";
import { probeFleetStatus } from "../status/probeFleet";
import { type FleetObservation } from "./explain";
import { type Invocation } from "./stepContext";

/** Probes the plan's hosts, and keeps their answers beside the status. */
export async function observeFleet(
  inventory: Inventory,
  options: Parameters<typeof probeFleetStatus>[1],
  connector?: Parameters<typeof probeFleetStatus>[2],
): Promise<FleetObservation> {
  const probes = new Map<string, ProbeResult>();
  const onResult = (name: string, result: ProbeResult): void => void probes.set(name, result);
  const status = await probeFleetStatus(inventory, { ...options, onResult }, connector);
  const facts = new Map([...probes].map(([name, probe]) => [name, factsOf(probe)]));
  return { status, probes, facts };
}

/** Returns how commands reach a host, which another stack of the fleet may deploy. */
export function invocationsIn(
  { settings, divide }: StackContext,
  plan: FleetPlan,
  { file, stack }: InventoryOptions,
): (host?: string) => Invocation {
  const division = divide?.(plan);
  const owners = division && stacksOfHosts(plan, settings, division.stack);
  return (host = "") => {
    const owner = owners?.get(host);
    const isOfOtherStack = owner !== undefined && owner !== division?.stack;
    return { file, stack: owner ?? stack, votersStack: division?.voters, isOfOtherStack };
  };
}
