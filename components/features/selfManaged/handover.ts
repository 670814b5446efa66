/** A move of the leader from or to a self-managed node, which changes only when its team installs its folder. Pure. */

import { hold } from "../../fleet/conditions/hold";
import { type Member } from "../../fleet/conditions/member";
import { NEW_LEADER_WAITS, OLD_LEADER_WAITS } from "../../fleet/conditions/rolloutHolds";
import { isPlanned } from "../../fleet/run/forecast";
import { holdTask } from "../../fleet/run/holdTask";
import { type RunEnd } from "../../fleet/run/hooks";
import { isActivated, type Task } from "../../fleet/run/task";
import { type FormerLeader } from "../../fleet/state/leader";
import { isSeenLeading, leads } from "../../fleet/voters/leadership";
import { type TrustedFacts } from "../../fleet/voters/trustedFacts";

/** @param isForwarded path forwarders make an old leader step down as soon as the new one leads */
export function awaitingFolders(
  tasks: readonly Task[],
  members: ReadonlyMap<string, Pick<Member, "isCurrent">>,
  planned: string | null,
  isForwarded: boolean,
  trustedFacts: TrustedFacts,
): readonly Task[] {
  if (planned === null) return tasks;
  if (members.has(planned)) {
    if (!isForwarded || members.get(planned)?.isCurrent) return tasks;
    const why = `it keeps leading until the folder of ${planned} is installed`;
    return tasks.map((task) =>
      leads(task.name, task.facts) && task.facts?.paths && task.activate.spec.state === "present"
        ? holdTask(task, hold(OLD_LEADER_WAITS, why, "deferred"))
        : task,
    );
  }
  const [old] =
    [...members].find(([name, one]) => !one.isCurrent && isSeenLeading(name, trustedFacts)) ?? [];
  if (isForwarded || old === undefined) return tasks;
  const why = `the old leader ${old} has to install its new folder first`;
  return tasks.map((task) =>
    task.name === planned ? holdTask(task, hold(NEW_LEADER_WAITS, why, "deferred")) : task,
  );
}

/**
 * Returns the self-managed nodes that still lead, and whose successor has not taken over. Their new folder would leave
 * the fleet without a leader, and let the successor go on without all data. Their forwarder makes them step down in time.
 * @param former the leaders that may still have the flag
 */
export function leadingMembers(
  members: ReadonlyMap<string, Pick<Member, "isCurrent">>,
  former: readonly FormerLeader[],
  planned: string | null,
  { results }: Pick<RunEnd, "results">,
  trustedFacts: TrustedFacts,
): string[] {
  if (planned === null) return [];
  const result = results.get(planned);
  const successorWaits = result
    ? result.activateDecision.kind !== "in-order" && !isActivated(result) && !isPlanned(result)
    : members.get(planned)?.isCurrent === false;
  const isForwarded = (name: string): boolean =>
    trustedFacts.values().some((facts) => facts?.paths?.watched[name]?.up.length);
  return (successorWaits ? former : [])
    .map(({ host }) => host)
    .filter((name) => members.get(name)?.isCurrent === false)
    .filter((name) => isForwarded(name) && isSeenLeading(name, trustedFacts));
}
