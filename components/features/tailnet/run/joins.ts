/** Decides which hosts' joins need an auth key, and postpones those that cannot get one. Pure. */

import { hold } from "../../../fleet/conditions/hold";
import { TAILNET_LOGIN } from "../../../fleet/conditions/hostHolds";
import { holdTask } from "../../../fleet/run/holdTask";
import { type Task } from "../../../fleet/run/task";
import { needsKey } from "../../../host/join";

export type JoiningTask = Task & { readonly join: NonNullable<Task["join"]> };

/** Returns whether the host needs an auth key now. */
export function isJoining(task: Task): task is JoiningTask {
  const { join, facts } = task;
  return (
    join !== undefined && join.decision.kind === "needed" && (!facts || needsKey(join.spec, facts))
  );
}

/** Returns the task with its join postponed; the rest of it continues. */
export function waitingFor(task: JoiningTask, why: string): Task {
  const text = `tailnet: ${why}`;
  return {
    ...holdTask(task, hold(TAILNET_LOGIN, text)),
    warnings: [...task.warnings, text],
  };
}
