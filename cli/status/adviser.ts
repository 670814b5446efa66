/** Gives the short form of `fleet status` the same next commands that `fleet why` names. Pure. */

import { limitFor } from "../../components/fleet/report/retry";
import { type HostPlan } from "../../hosts/plan/types";
import { explain, type FleetObservation } from "../why/explain";
import { fleetLine, type Invocation, nextStep } from "../why/next";
import { type Adviser } from "./concern";

/**
 * Returns an adviser for the observed fleet.
 * @param invocationOf returns the stack and the inventory with which commands reach a host, or the whole fleet
 */
export function adviserFor(
  hosts: ReadonlyMap<string, HostPlan>,
  observation: FleetObservation,
  invocationOf: (host?: string) => Invocation,
): Adviser {
  return {
    command: (name, ...words) => fleetLine(invocationOf(), name, ...words),
    forHosts: (names, problem) => {
      const [first = ""] = names;
      const invocation = invocationOf(first);
      const together = names.filter((name) => invocationOf(name).owner === invocation.owner);
      const limit = limitFor(together.sort(), [...hosts.keys()]) ?? first;
      const host = hosts.get(first);
      // The leader's queue also names nodes that are not in the inventory.
      if (!host)
        return { advice: "see its jobs", command: fleetLine(invocation, "status", "--full") };
      return nextStep(explain(host, observation, [], {}), { ...invocation, limit }, problem);
    },
  };
}
