/**
 * Without a leader, no canary can show that new code works, and nobody gets a job. This recognizes such a run. Pure.
 * Example: h1 is dead, h2 is named, and a merged commit waits. h2 starts to lead on its own code, and nobody tries the new one.
 * Rules: components/fleet/deploys/README.md#held-releases
 */

import { type RunStart } from "../../fleet/run/hooks";
import { type Task } from "../../fleet/run/task";
import { follows, isSeenLeading, leads } from "../../fleet/voters/leadership";
import { trustedFactsAmong } from "../../fleet/voters/trustedFacts";

/** Returns whether the voters know of no leader, in a fleet that has had one. A worker's word does not count. */
export function isLeaderless(
  { plan, shardPlan, previous }: RunStart,
  tasks: readonly Task[],
): boolean {
  const { node: last, term } = previous.leader ?? {};
  const awaitsFirst = term === 1 && previous.hosts[last ?? ""]?.state === "awaited";
  if (plan.coordinator === null || !last || awaitsFirst) return false;
  const trusted = trustedFactsAmong(shardPlan, tasks);
  const own = new Map(tasks.map(({ name, facts }) => [name, facts]));
  if (!trusted.values().some((facts) => facts?.release.good)) return false;
  const named = [...trusted].flatMap(([name, facts]) => follows(name, facts) ?? []);
  return ![plan.coordinator, last, ...trusted.keys(), ...named].some(
    (name) => leads(name, own.get(name)) || isSeenLeading(name, trusted, own.get(name)),
  );
}
