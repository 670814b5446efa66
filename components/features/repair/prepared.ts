/**
 * A host that waits for its restart still differs from the wanted state, although it has prepared everything. This
 * keeps each pass of `fleet repair` from preparing it again. Pure.
 * Example: w1 has fetched B, and trains for six hours. Passes run no command there, and so do not use up its daily
 * limit of repairs.
 * Rules: components/features/repair/README.md
 */

import { type PlannedCommand, restarts, type Task } from "../../fleet/run/task";
import { type Drift } from "../../host/drift";
import { isPrepared, isSecretInUse } from "../../host/facts/prepared";

/** Returns the task without the commands that would change nothing. Each would count as a repair, and save the state. */
export function withoutRepeats(task: Task): Task {
  const { prepare, secrets, facts } = task;
  const { spec } = prepare;
  if (!facts || spec.state === "absent" || !restarts(task)) return task;
  const awaitsRestart = (drift: Drift) => isPrepared(drift, spec, facts) || isSecretInUse(drift);
  const unlessDone = <Spec>(step: PlannedCommand<Spec>): PlannedCommand<Spec> =>
    step.decision.kind === "needed" && step.decision.drift.every(awaitsRestart)
      ? { ...step, decision: { kind: "in-order" } }
      : step;
  return { ...task, prepare: unlessDone(prepare), secrets: secrets && unlessDone(secrets) };
}
