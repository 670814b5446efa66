/** A move of the leader from or to a self-managed node, which changes only when its team installs its folder. Pure. */

import { hold } from "../../fleet/conditions/hold";
import { type Member } from "../../fleet/conditions/member";
import { NEW_LEADER_WAITS, OLD_LEADER_WAITS } from "../../fleet/conditions/rolloutHolds";
import { holdTask } from "../../fleet/run/holdTask";
import { type Task } from "../../fleet/run/task";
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
