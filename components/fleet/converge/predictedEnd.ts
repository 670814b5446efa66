/** Predicts, for a preview's recap, the state in which `up` would leave the fleet. */

import { hasFailedBefore } from "../../host/restart";
import { hostList } from "../../shared/hostList";
import { condition } from "../conditions/catalogue";
import { type Notice, notice } from "../conditions/notice";
import { type Outcome } from "../conditions/outcome";
import { RELEASE_FAILED_BEFORE } from "../conditions/rolloutHolds";
import { byHand } from "../conditions/step";
import { judgeLeader, type LeaderVerdict } from "../leader/resources/recap";
import { afterRestart, isPlanned, verdictOf } from "../run/forecast";
import { type RunEnd, type RunStart } from "../run/hooks";
import { retriedFailure } from "../run/outcomes";
import { type Task } from "../run/task";

const STEP_FAILED_BEFORE = condition({
  code: "step-failed-before",
  light: "yellow",
  text: "A preview plans an installation or a tailnet login that failed last time.",
  remedy: "remove the cause that its note names, or run up if that is gone",
  step: () =>
    byHand("Remove the cause of the failure that the notes above quote, if it is still there"),
});

const SHOWN_HOSTS = 3;

/**
 * Reports on the leader in a preview. `leader` describes the present state, and `reason` any problem that would remain
 * after `up`.
 */
export async function predictLeader(start: RunStart, end: RunEnd): Promise<LeaderVerdict> {
  const [beforeUp, afterUp] = [new Map(end.tasks), new Map(end.tasks)];
  const results = new Map(end.results);
  for (const [name, task] of end.tasks) {
    const result = end.results.get(name);
    if (result && task.facts && isPlanned(result) && !task.keepsRunning) {
      afterUp.set(name, { ...task, facts: afterRestart(task, task.facts) });
      const verdict = verdictOf(task, "activate");
      results.set(name, { ...result, activate: { kind: "verdict", verdict } });
    } else
      for (const tasks of [beforeUp, afterUp]) tasks.set(name, { ...task, keepsRunning: true });
  }
  const { leader } = await judgeLeader(start, { ...end, tasks: beforeUp });
  const { reason } = await judgeLeader(start, { ...end, tasks: afterUp, results });
  return { leader, reason };
}

/** Warns if the preview plans a release that has failed before. Only a run can show whether the cause is gone. */
export function retryNotices({ tasks, results, codeVerdicts }: RunEnd): Notice[] {
  const isRetried = ({ name, activate, facts }: Task): boolean =>
    isPlanned(results.get(name)) && facts !== undefined && hasFailedBefore(activate.spec, facts);
  const retried = [...tasks.values()].filter(isRetried).map(({ name }) => name);
  const rejection = results.values().some(isPlanned)
    ? codeVerdicts?.rejection(codeVerdicts.atStart.code)
    : undefined;
  const hosts = [...new Set([...retried, ...(rejection?.hosts ?? [])])];
  if (hosts.length === 0) return [];
  const reason = `this release has failed on ${hostList(hosts, SHOWN_HOSTS)}; up is red if it fails again`;
  return [notice(RELEASE_FAILED_BEFORE, reason)];
}

/** Warns if the preview plans a command that has failed in the host's last run. The hosts' notes have the errors. */
export function repeatNotices({ tasks }: RunEnd, outcomes: readonly Outcome[]): Notice[] {
  const hosts = outcomes.flatMap(({ host, kind }) => {
    const task = tasks.get(host);
    return kind === "planned" && task && retriedFailure(task).length > 0 ? host : [];
  });
  if (hosts.length === 0) return [];
  const reason = `the last up failed on ${hostList(hosts, SHOWN_HOSTS)}, and fails again unless the cause is gone`;
  return [notice(STEP_FAILED_BEFORE, reason)];
}
