/** A move of the leader from or to a self-managed node, which changes only when its team installs its folder. Pure. */

import { type Task } from "../../fleet/resources/task";
import { defer, type CommandDecision } from "../../fleet/commandDecision";
import { leads, leadsUnseen } from "../../fleet/leader/leadership";
import { type Member } from "../../fleet/member";

/** @param isForwarded path forwarders make an old leader step down as soon as the new one leads */
export function awaitingFolders(
  tasks: readonly Task[],
  members: ReadonlyMap<string, Pick<Member, "isCurrent">>,
  planned: string | null,
  isForwarded: boolean,
): readonly Task[] {
  if (planned === null) return tasks;
  if (members.has(planned)) {
    if (!isForwarded || members.get(planned)?.isCurrent) return tasks;
    const why = `it keeps leading until the folder of ${planned} is installed`;
    return tasks.map((task) =>
      leads(task.name, task.facts) && task.facts?.paths && task.activate.spec.state === "present"
        ? { ...task, activate: deferred(task.activate, why) }
        : task,
    );
  }
  const seen = new Map(tasks.map(({ name, facts }) => [name, facts]));
  const [old] = [...members].find(([name, one]) => !one.isCurrent && leadsUnseen(name, seen)) ?? [];
  if (isForwarded || old === undefined) return tasks;
  const why = `the old leader ${old} has to install its new folder first`;
  // `prepare` writes `preferred_leader`, with which the new leader would lead after its next crash.
  return tasks.map((task) =>
    task.name === planned
      ? { ...task, prepare: deferred(task.prepare, why), activate: deferred(task.activate, why) }
      : task,
  );
}

function deferred<T extends { readonly decision: CommandDecision }>(step: T, why: string): T {
  return step.decision.kind === "needed" ? { ...step, decision: defer(why) } : step;
}
