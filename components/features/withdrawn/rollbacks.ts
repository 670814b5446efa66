/**
 * Decides whether a run's release is one that a rollback has taken back, from the fleet or from one host. Pure.
 * Example: `fleet rollback w1` has left B. While the stack wants B with the same packages and settings, w1 keeps A.
 * Rules: components/fleet/deploys/README.md#held-releases
 */

import { type History } from "../../fleet/deploys/history";
import { getsOtherRelease } from "../../fleet/run/holdRelease";
import { type Task } from "../../fleet/run/task";
import { shortCommit } from "../../fleet/run/versions";
import { isUnattended } from "../../fleet/settings/unattended";
import { awaitsRun, isStillPending } from "../../host/facts/pending";
import {
  bringsNewCode,
  hasLeftPackages,
  hasLeftSettings,
  undoesRollback,
} from "../../host/restart";

export const WITHDRAWN_SETTINGS = "a rollback has withdrawn these settings";

export const withdrawnCommit = (commit: string): string =>
  `a rollback has withdrawn commit ${shortCommit(commit)}`;

/** Returns why the host must not get the run's release after a rollback of the fleet, or undefined if it may. */
export function whyWithdrawn(
  task: Task,
  commit: string | null,
  history: History,
): string | undefined {
  const { activate, facts } = task;
  if (!facts) return undefined;
  // A pass of `fleet repair` may start what a host runs already.
  const keepsCode = facts.release.good !== null && !bringsNewCode(activate.spec, facts);
  if (commit !== null && history.isWithdrawnCode(commit) && !(isUnattended() && keepsCode))
    return withdrawnCommit(commit);
  // A pass has a hold of its own for the rollbacks of settings.
  if (isUnattended() || history.last?.action !== "rollback") return undefined;
  const { pendingSwitch: pending, release } = facts;
  const isGoingBack = pending?.isRollback && isStillPending(pending);
  const isUndone = isGoingBack
    ? !getsOtherRelease(task)
    : release.rolledBackFrom?.ofFleet === history.last.id && undoesRollback(activate.spec, facts);
  return isUndone ? WITHDRAWN_SETTINGS : undefined;
}

/** Returns whether the run wants just what `fleet rollback HOST` has left there, or is going to leave after a job. */
export function undoesOwnRollback(task: Task, commit: string | null, history: History): boolean {
  const { activate, facts } = task;
  if (!facts || activate.spec.state === "absent") return false;
  const { pendingSwitch: pending, release } = facts;
  // Only a rollback of the fleet gives its switch a deploy.
  if (pending?.isRollback && isStillPending(pending) && !awaitsRun(pending))
    return pending.deploy === undefined && !getsOtherRelease(task);
  const left = release.rolledBackFrom;
  if (!left || left.ofFleet !== undefined || !getsOtherRelease(task)) return false;
  return (
    history.isSameCode(left.commit, commit) &&
    hasLeftSettings(activate.spec, facts) &&
    hasLeftPackages(facts)
  );
}
