/** Probes the fleet, and probes a host once more if its facts change what has to be asked. */

import { isDeepStrictEqual } from "node:util";
import { type RunStart } from "./feature";
import { progress } from "./progress";
import { factsOf } from "../commandDecision";
import { type Facts } from "../../host/facts";
import {
  daemonOnly,
  type ProbeAgain,
  type ProbeOptions,
  type ProbeResult,
  withoutGpuCheck,
} from "../../host/probe/types";
import { withPython } from "./withoutPython";
import { correctedGoal, type HostGoal, type GoalOptions } from "./goals";

async function probe(
  goals: readonly HostGoal[],
  { connector, config: { probeParallel, probeSeconds } }: RunStart,
  onResult?: ProbeOptions["onResult"],
): Promise<ReadonlyMap<string, ProbeResult>> {
  return connector.probe(
    goals.map((goal) => goal.target),
    { parallel: probeParallel, longest: probeSeconds * 1000, onResult },
  );
}

/** Probes the hosts, and corrects the goal of each whose service manager or network differs from the inventory's. */
export async function probeHosts(
  guesses: readonly HostGoal[],
  start: RunStart,
  options: GoalOptions,
) {
  const probeGoals = (goals: readonly HostGoal[]) =>
    probe(goals, start, (name) => progress.finish(name));
  progress.begin(
    "probe",
    guesses.map(({ name }) => name),
  );
  const probes = await withPython(guesses, await probeGoals(guesses), start, probeGoals);
  const corrected = new Map(
    guesses.flatMap((goal) => {
      const facts = factsOf(probes.get(goal.name));
      const other = correctedGoal(goal, start.plan.hosts.get(goal.name), facts, options);
      return other ? [[goal.name, other]] : [];
    }),
  );
  const unanswered = guesses.flatMap(({ name, target }) => {
    const other = corrected.get(name);
    return other && !isDeepStrictEqual(other.target.request, target.request) ? [other] : [];
  });
  return {
    goals: guesses.map((goal) => corrected.get(goal.name) ?? goal),
    probes: new Map([...probes, ...(await probeGoals(unanswered))]),
  };
}

/** Returns a function that probes some hosts again during the run, and gives the facts of those that answered. */
export function probeAgain(goals: readonly HostGoal[], start: RunStart): ProbeAgain {
  return async (names, scope): Promise<ReadonlyMap<string, Facts>> => {
    const narrow = scope === "daemon" ? daemonOnly : withoutGpuCheck;
    const found = await probe(
      goals
        .filter((goal) => names.includes(goal.name))
        .map((goal) => ({ ...goal, target: narrow(goal.target) })),
      start,
    );
    return new Map(
      [...found].flatMap(([name, probe]) => {
        const facts = factsOf(probe);
        return facts ? [[name, facts]] : [];
      }),
    );
  };
}
