import * as pulumi from "@pulumi/pulumi";
import { type RunEnd } from "../run/hooks";
import { type Task } from "../run/task";

/** Returns whether the phase had nothing to do or has succeeded; in a preview, whether `up` would run it. */
export function isApplied(task: Task, phase: "prepare" | "secrets", { results }: RunEnd): boolean {
  const work = task[phase]?.decision.kind;
  if (work !== "needed") return work === "in-order";
  const result = results.get(task.name)?.[phase];
  return pulumi.runtime.isDryRun() || (result?.kind === "verdict" && result.verdict.ok);
}
