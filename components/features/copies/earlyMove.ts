/** Finds a live leader that cannot give out its data yet, because it has not led with a forwarder. Pure. */

import { isGone } from "../../../hosts/plan/action";
import { hasStarter } from "../../fleet/leader/part";
import { type RunStart } from "../../fleet/run/hooks";
import { type Task } from "../../fleet/run/task";
import { assignLeader } from "../../fleet/state/leader";
import { isSeenLeading, leads } from "../../fleet/voters/leadership";
import { trustedFactsAmong } from "../../fleet/voters/trustedFacts";

/** Returns such a leader, if this run would replace it with the host `to`. */
export function leaderWithoutForwarder(
  to: string,
  tasks: readonly Task[],
  { plan, shardPlan, previous }: RunStart,
): string | undefined {
  const seen = new Map(tasks.map(({ name, facts }) => [name, facts]));
  const trustedFacts = trustedFactsAmong(shardPlan, tasks);
  const isLeading = (name: string): boolean =>
    seen.get(name) ? leads(name, seen.get(name)) : isSeenLeading(name, trustedFacts);
  // A stack that has lost its state remembers no leader, but the probe finds it.
  const found = tasks.flatMap(({ name, handover, facts }) =>
    handover === "from" && !facts?.paths ? name : [],
  );
  // The stack learns of a forwarder only in a run that finds the leader in order, which may not have happened yet.
  const isInstalledSince = (name: string): boolean =>
    seen.get(name)
      ? hasStarter(seen.get(name))
      : trustedFacts.values().some((facts) => facts?.paths?.watched[name]?.up.length);
  // A leader that took over from one with a forwarder has had its own, even if its release failed in that run.
  const hadForwarders = previous.leader?.movedFrom.some(({ stepsDown }) => stepsDown);
  const remembered = assignLeader(to, previous.leader).pending.flatMap(({ host, stepsDown }) =>
    stepsDown || hadForwarders || isInstalledSince(host) ? [] : host,
  );
  if (isLeading(to)) return undefined;
  return [...found, ...remembered].find(
    (name) => isLeading(name) && !seen.get(name)?.oldDaemon && !isGone(plan.hosts.get(name)),
  );
}
