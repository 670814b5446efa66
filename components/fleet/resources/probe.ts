/** Probes the fleet, and once more those hosts of which something else has to be known than was assumed. */

import { isDeepStrictEqual } from "node:util";
import { type FleetConfig } from "./config";
import { progress } from "./progress";
import { factsOf } from "../commandDecision";
import { type FleetPlan } from "../../../hosts/plan/types";
import { type Facts } from "../../host/facts";
import { probeFleet, withoutGpuCheck } from "../../host/probe/probe";
import { type ProbeResult } from "../../host/probe/types";
import { withPython } from "./withoutPython";
import { correctedGoal, type HostGoal, type GoalOptions } from "./goals";

async function probe(
  goals: readonly HostGoal[],
  { probeParallel, probeSeconds }: Pick<FleetConfig, "probeParallel" | "probeSeconds">,
): Promise<ReadonlyMap<string, ProbeResult>> {
  return probeFleet(
    goals.map((goal) => goal.target),
    { parallel: probeParallel, longest: probeSeconds * 1000 },
  );
}

/** The right goals, also where the service manager or the network differs from the inventory's. */
export async function probeHosts(
  guesses: readonly HostGoal[],
  plan: FleetPlan,
  options: GoalOptions,
) {
  const probeGoals = (goals: readonly HostGoal[]) => probe(goals, options.config);
  progress.begin("probe", [{ what: "the hosts' state", hosts: [] }]);
  const probes = await withPython(guesses, await probeGoals(guesses), options.config, probeGoals);
  const corrected = new Map(
    guesses.flatMap((goal) => {
      const facts = factsOf(probes.get(goal.name));
      const other = correctedGoal(goal, plan.hosts.get(goal.name), facts, options);
      return other ? [[goal.name, other]] : [];
    }),
  );
  const unanswered = guesses.flatMap(({ name, target }) => {
    const other = corrected.get(name);
    return other && !isDeepStrictEqual(other.target.request, target.request) ? [other] : [];
  });
  return {
    goals: guesses.map((goal) => corrected.get(goal.name) ?? goal),
    probes: new Map([...probes, ...(await probe(unanswered, options.config))]),
  };
}

/**
 * Probes some of the hosts again during the run.
 * @returns facts of those that answered
 */
export function probeAgain(goals: readonly HostGoal[], config: FleetConfig) {
  return async (names: readonly string[]): Promise<ReadonlyMap<string, Facts>> => {
    const found = await probe(
      goals
        .filter((goal) => names.includes(goal.name))
        .map((goal) => ({ ...goal, target: withoutGpuCheck(goal.target) })),
      config,
    );
    return new Map(
      [...found].flatMap(([name, probe]) => {
        const facts = factsOf(probe);
        return facts ? [[name, facts]] : [];
      }),
    );
  };
}
