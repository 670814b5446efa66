/**
 * A busy worker switches hours after the run, when nobody watches. This decides whether the run's release is safe
 * enough for that. Pure.
 * Example: B passes the canary, but then crashes on h5, which was healthy before. No worker gets a pending switch. If
 * h5 had only been held by a local edit, they would.
 * Rules: components/features/busy/README.md
 */

import { type Notice } from "../../fleet/conditions/notice";
import { blameFor } from "../../fleet/rollout/failures";
import { failureOf } from "../../fleet/run/commandResult";
import { isPlanned } from "../../fleet/run/forecast";
import { type RunEnd } from "../../fleet/run/hooks";
import { isActivated, type Task, type TaskResult } from "../../fleet/run/task";
import { mayBeWorking } from "../../fleet/voters/quorum";
import { CLAIMS_REFUSED } from "../../fleet/work/conditions";
import { bringsNewCode, commitOf, hasFailedBefore } from "../../host/restart";

/**
 * Returns why no host may switch by itself, or undefined if hosts with proven code may.
 * @param checks what the checks of the release have reported
 */
export function whyDistrusted(
  { tasks, results, codeVerdicts, rolloutGuard, runDeploy }: RunEnd,
  checks: readonly Notice[],
): string | undefined {
  // One worker's record of an old failure must not keep all busy workers on the code that a rollback leaves.
  const isWayBack = runDeploy?.deploy?.action === "rollback";
  const failed = [...tasks.values()].find((task) =>
    hasFailed(task, results.get(task.name), codeVerdicts, task.isVoter || !isWayBack),
  );
  if (failed) return `the release has failed on ${failed.name}`;
  if (rolloutGuard?.lateFailure?.kind === "leads") return "the release splits the fleet";
  const isRefusing = checks.some(({ code }) => code === CLAIMS_REFUSED.code);
  return isRefusing ? "the leader refuses claims" : undefined;
}

/** Returns whether hosts whose release is held may take the leader, the voters and the secrets by themselves. */
export function mayCarryAlone({ tasks, results, rolloutGuard }: RunEnd): boolean {
  const hasFailedOn = ({ name, facts, heldRelease }: Task): boolean => {
    const answer = results.get(name)?.activate;
    return (
      !!heldRelease && mayBeWorking(name, facts) && answer?.kind === "verdict" && !answer.verdict.ok
    );
  };
  return !rolloutGuard?.lateFailure && ![...tasks.values()].some(hasFailedOn);
}

const getsRelease = (result: TaskResult | undefined): boolean =>
  isActivated(result) || isPlanned(result);

/**
 * Returns whether the release has failed on this host, in this run or an earlier one. A failure of a first installation,
 * a repair or a daemon that was down, or by the host's own fault, says nothing about the release.
 */
function hasFailed(
  task: Task,
  result: TaskResult | undefined,
  codeVerdicts: RunEnd["codeVerdicts"],
  countsEarlierRuns: boolean,
): boolean {
  const { name, facts, activate } = task;
  const { spec } = activate;
  if (spec.state === "absent" || !facts?.release.good) return false;
  const answer = result?.activate;
  const hasStartedAgain = answer?.kind === "verdict" && answer.verdict.rollback?.ok;
  // A daemon that was down may fail on any release. If it has started on the old one again, the new one is at fault.
  if (!mayBeWorking(name, facts) && !hasStartedAgain) return false;
  const isNew = facts.release.good !== spec.digest || bringsNewCode(spec, facts);
  const failsNow =
    answer?.kind === "verdict" &&
    failureOf(answer) !== undefined &&
    blameFor(answer.verdict, false) === "change";
  // Its failure as a canary is a verdict on the code, which a later canary can clear.
  const wasCanary = facts.release.verdicts?.some(
    ({ commit, state, hosts }) =>
      commit === commitOf(spec.release) && state === "rejected" && hosts?.includes(name),
  );
  const isCleared = wasCanary && codeVerdicts?.verdictFor(name)?.state === "proven";
  const failedEarlier = !getsRelease(result) && !isCleared && hasFailedBefore(spec, facts);
  return (isNew && failsNow) || (countsEarlierRuns && failedEarlier);
}
