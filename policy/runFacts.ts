/**
 * What the run itself has found, from its outputs. The inputs of a host's command say nothing of what the probe saw, and
 * are those of an earlier run unless it has work.
 */

import { type PolicyResource } from "@pulumi/policy";
import { FLEET_TYPE } from "../components/fleet/common/record";
import { type FleetOutputs } from "../components/fleet/run/outputs";

export type RunFacts = Required<Pick<FleetOutputs, "exposed" | "plannedVoters">>;

/** Returns the facts of each fleet's run. A state that an earlier version has saved has none. */
export function runFacts(resources: readonly Pick<PolicyResource, "type" | "props">[]): RunFacts[] {
  const factsOf = (wanted: string): RunFacts[] =>
    resources.flatMap(({ type, props }) =>
      type === wanted && "exposed" in props ? [props as RunFacts] : [],
    );
  const ofFleets = factsOf(FLEET_TYPE);
  // Versions without the component have them in the stack's outputs.
  return ofFleets.length > 0 ? ofFleets : factsOf("pulumi:pulumi:Stack");
}
