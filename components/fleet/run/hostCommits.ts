/** Works out what `fleet deploy` reads in the recap, such as the commit that each host runs. Pure. */

import { shellWord } from "../../../hosts/shellWord";
import { idleTraining, killCommand } from "../work/idleTraining";
import { describeJobs, evaluationsOf, trainingOf } from "../../host/facts/jobs";
import { isArmed } from "../../host/facts/pending";
import { LIMITED } from "../conditions/probe";
import { TRAINS } from "../rollout/holds";
import { commitOf } from "../../host/restart";
import { type HostCommit, type RunRecap } from "../report/commits";
import { type Notice } from "../report/notice";
import { type Outcome } from "../report/outcome";
import { type RunEnd } from "./hooks";
import { isActivated, restarts } from "./task";
import { type PreviousRun } from "./previousRun";

/**
 * Returns the commit that each host runs after the run, and whether a planned change restarts its daemon.
 * @param previousHosts the hosts in the last run's outputs
 */
export function hostCommits(
  end: RunEnd,
  outcomes: readonly Outcome[],
  previousHosts: PreviousRun["hosts"],
  stack: string,
): HostCommit[] {
  const { tasks, results } = end;
  const canaries = busyCanaries(end, outcomes);
  return outcomes.flatMap(({ host, kind }): HostCommit | [] => {
    const task = tasks.get(host);
    if (!task || task.skipped !== undefined || task.activate.spec.state === "absent") return [];
    const { facts } = task;
    if (!facts)
      return { host, commit: null, daemon: null, stored: previousHosts[host]?.commit ?? undefined };
    const wantedCommit = commitOf(task.activate.spec.release);
    const wasActivated = isActivated(results.get(host));
    if (wasActivated && wantedCommit !== null) return { host, commit: wantedCommit, daemon: null };
    const commit = wasActivated ? null : (facts.release.goodCommit ?? null);
    const jobs = [...trainingOf(facts), ...evaluationsOf(facts)];
    const idle = idleTraining(jobs, facts.gpuPercent);
    const daemonAction = facts.service?.state === "running" ? "restart" : "start";
    return {
      host,
      commit,
      daemon: kind === "planned" && restarts(task) ? daemonAction : null,
      ...(facts.source && facts.source.commit !== commit && { checkout: facts.source.commit }),
      ...(facts.release.unfinished && { isSwitching: true }),
      ...(isArmed(facts.pendingSwitch) && { awaits: facts.pendingSwitch?.digest }),
      release: task.activate.spec.digest,
      ...(jobs.length > 0 && {
        jobs: describeJobs(jobs),
        jobSeconds: Math.max(...jobs.map(({ ageSeconds }) => ageSeconds)),
      }),
      ...(idle.length > 0 && {
        idleJobCommand: `npx fleet exec --stack ${shellWord(stack)} ${shellWord(host)} -- ${killCommand(idle)}`,
      }),
      ...(canaries.includes(host) && { isBusyCanary: true }),
    };
  });
}

/** Returns the hosts whose jobs have kept the run's code from its trial. Voters count only if no worker could try it. */
function busyCanaries({ tasks, results, trials }: RunEnd, outcomes: readonly Outcome[]): string[] {
  const hasTried = [...results.values()].some(
    ({ activate }) => activate.kind === "verdict" && activate.verdict.failedChecks,
  );
  const lacking = outcomes.filter(
    ({ host, code }) => code !== LIMITED.code && trials?.needsCanary(host) && !hasTried,
  );
  const workers = lacking.filter(({ host }) => !tasks.get(host)?.isVoter);
  return (workers.length > 0 ? workers : lacking).flatMap(({ host, kind, code }) => {
    const isTraining = trainingOf(tasks.get(host)?.facts).length > 0;
    return kind === "deferred" && (isTraining || code === TRAINS.code) ? host : [];
  });
}

/** Returns what `fleet deploy` needs to know about the run's commit and the self-managed hosts. */
export function forDeploy(
  { members, trials, wish, watch }: RunEnd,
  notices: readonly Notice[],
  commit: string | null,
): Partial<RunRecap> {
  const shown = notices.filter(({ isAboutRelease }) => isAboutRelease);
  const isWithdrawn = wish?.earlier.fleet.isWithdrawnCode(commit);
  return {
    members: members?.size ? Object.fromEntries(members) : undefined,
    releaseNotices: shown.map(({ reason }) => reason),
    switchNotices: shown.flatMap(({ reason, isAboutSwitch }) => (isAboutSwitch ? reason : [])),
    noticesForPin: shown.flatMap(({ reason, needsPin }) => (needsPin ? reason : [])),
    pendingHosts: notices.find((one) => one.pendingHosts)?.pendingHosts,
    isRejected: trials?.rejection() !== undefined,
    hasOtherSettings: wish?.hasOtherSettings || undefined,
    withdrawnFor: (isWithdrawn && wish?.earlier.fleet.last?.to.commit) || undefined,
    deployId: wish?.deploy?.id,
    isRolledBack: watch?.rolledBackOn !== undefined,
  };
}
