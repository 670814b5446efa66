/** Says how a command ended, so that the program can decide what to register next. */

import { type PhaseResult } from "../../host/connector";
import { describeFallback } from "./versions";

export type CommandResult =
  /** Nothing was run: there was no work, it has to wait, the command before it was lost, or this is a preview. */
  | { readonly kind: "not run" }
  /** `--target` excluded the command, so its outputs are missing or those of an earlier run. */
  | { readonly kind: "left out" }
  | PhaseResult;

/** Returns the error of a failed command, or undefined. `blocked` and `deferred` do not count as failures. */
export function failureOf(result: CommandResult): string | undefined {
  if (result.kind === "lost") return result.why;
  if (result.kind !== "verdict") return undefined;
  const { verdict } = result;
  if (verdict.ok || verdict.outcome === "blocked" || verdict.outcome === "deferred")
    return undefined;
  const failed = verdict.steps.filter((step) => step.status === "failed");
  const steps = failed.map(({ name, error }) => `${name}: ${error ?? "failed"}`);
  // The names of a trial's steps mean nothing to a reader, so what the canary did is quoted without them.
  const finding = failed.find(({ name }) => name === "comparison")?.error;
  const errors = finding ? [finding] : verdict.error === undefined ? steps : [verdict.error];
  const { rollback } = verdict;
  if (rollback) {
    const back = rollback.ok
      ? "is healthy again"
      : `is not healthy either: ${rollback.error ?? ""}`;
    errors.push(`rolled back to ${describeFallback(rollback)}, which ${back}`);
  }
  return `${finding ? "its trial as the canary has failed" : verdict.phase}: ${errors.join("; ") || verdict.outcome}`;
}
