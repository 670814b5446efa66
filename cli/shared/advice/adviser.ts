/** Gives `fleet status` the same next steps that `fleet why` names. Pure. */

import { look } from "../../../components/fleet/conditions/step";
import { type CommandName } from "../../../components/fleet/next/commandLine";
import { type NextStep } from "../../../components/fleet/next/nextStep";
import { limitFor } from "../../../components/fleet/report/retry";
import { successorOf } from "../../../components/fleet/voters/successor";
import { type HostPlan } from "../../../hosts/plan/types";
import { type FleetCode } from "../health/code";
import { type Topic } from "../health/concern";
import { explain, type FleetObservation } from "../health/explain";
import { type HostsStatus } from "../health/fleetStatus";
import { fleetStep } from "./fleetSteps";
import { nextStep } from "./next";
import { type StepScope, onFleet, type StepContext } from "./stepContext";

/** Knows the steps and the commands for the user's inventory and stack. */
export interface Adviser {
  /** The context of a step that is about no host in particular. */
  readonly context: StepContext;
  /** Returns the step for hosts that are alike, or for the fleet if none is named. It is undefined if none is needed. */
  readonly stepFor: (hosts: readonly string[], topic: Topic) => NextStep | undefined;
  readonly command: (name: CommandName, ...words: string[]) => string;
}

/**
 * Returns an adviser for the observed fleet.
 * @param invocationOf returns the stack and the inventory with which commands reach a host, or the whole fleet
 */
export function adviserFor(
  hosts: ReadonlyMap<string, HostPlan>,
  observation: FleetObservation,
  invocationOf: (host?: string) => StepScope,
  code?: FleetCode,
): Adviser {
  const successor = successorOf(hosts, observation.facts);
  const ofFleet: StepContext = {
    ...invocationOf(),
    observation,
    code,
    successor,
    hosts: [],
    limit: "*",
  };
  const stepFor = (names: readonly string[], topic: Topic): NextStep => {
    const [first = ""] = names;
    const host = hosts.get(first);
    // The leader's queue also names nodes that are not in the inventory.
    if (!host && typeof topic !== "string") return fleetStep(topic, ofFleet);
    if (!host)
      return look(`see what is wrong with ${first}`, onFleet(ofFleet, "why", first), "host");
    const invocation = invocationOf(first);
    const together = names.filter((name) => invocationOf(name).stack === invocation.stack);
    const limit = limitFor(together.toSorted(), [...hosts.keys()]) ?? first;
    const context = { ...ofFleet, ...invocation, hosts: together, limit };
    return nextStep(explain(host, observation, [], {}), context, topic);
  };
  return {
    context: ofFleet,
    command: (name, ...words) => onFleet(ofFleet, name, ...words),
    stepFor: (names, topic) => {
      const step = stepFor(names, topic);
      return step.isOptional ? undefined : step;
    },
  };
}

/** Returns an adviser that knows only the status. For a single host, it refers to `fleet why`. */
export const plainAdviser = (status: HostsStatus): Adviser =>
  adviserFor(new Map(), { status, probes: new Map(), facts: new Map() }, () => ({}));
