/** Keeps a command from taking another stack's hosts for its own. */

import { basename } from "node:path";
import { factsIn } from "../../../components/fleet/conditions/commandDecision";
import {
  otherStackOn,
  ownProbes,
  withShards,
} from "../../../components/fleet/membership/hostOwner";
import { type FleetSettings } from "../../../components/fleet/settings/fleetSettings";
import { type ProbeResult } from "../../../components/host/probe/types";
import { type FleetId } from "../../../hosts/plan/fleetId";
import { storedStackNames } from "./fleetOutputs";

type Probes = ReadonlyMap<string, ProbeResult>;

/** Drops the facts of the hosts that have another owner. */
export type OwnerCheck = (probes: Probes) => Probes;

/** @param stack without one, the fleet's ID is unknown, and every host passes */
export function ownerCheck(
  stack: string | undefined,
  settings: FleetSettings,
  fleetId: FleetId,
): OwnerCheck {
  if (stack === undefined) return (probes) => probes;
  const owner = { fleetId, stacks: withShards(basename(stack), settings) };
  let formerNames: readonly string[] | undefined;
  return (probes) => {
    // The stack's former names are read only if a host needs them, so that an emergency does not wait for the backend.
    if ([...factsIn(probes).values()].some((facts) => otherStackOn(facts, owner)))
      formerNames ??= storedStackNames(stack);
    return ownProbes(probes, { fleetId, stacks: [...owner.stacks, ...(formerNames ?? [])] });
  };
}
