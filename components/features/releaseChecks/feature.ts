/**
 * A release can pass its canary and still break the fleet, because a worker never runs the leader's part of the code.
 * At the end of a run, this checks the leader, and reports that together with the canary's results.
 * Example: B passes on w1, but with it the leader h1 refuses every claim for work. The run is red, and prints the
 * command that rolls back.
 * Rules: components/fleet/rollout/README.md
 */

import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { factsOf } from "../../fleet/conditions/commandDecision";
import { type Notice, notice } from "../../fleet/conditions/notice";
import { type NextStep } from "../../fleet/next/nextStep";
import { runProgress } from "../../fleet/resources/progress";
import { type Feature, type RunEnd, type RunStart } from "../../fleet/run/hooks";
import { isActivated, restarts, type Task, type TaskResult } from "../../fleet/run/task";
import { UNSKIPPABLE } from "../../fleet/run/verdictTracker";
import { DEFAULT_SOAK } from "../../fleet/settings/rollout";
import {
  asksForWork,
  describeRefusals,
  hasGotJob,
  LEADER_SECONDS,
} from "../../fleet/work/activity";
import { CLAIMS_REFUSED } from "../../fleet/work/conditions";
import { type Facts } from "../../host/facts";
import { type CodeVerdict } from "../../host/facts/verdicts";
import { daemonOnly, type ProbeTarget, withoutGpuCheck } from "../../host/probe/types";
import { bringsNewCode } from "../../host/restart";
import { watchLeader } from "./leaderWatch";
import {
  canaryNotices,
  errorNotices,
  leaderNotices,
  newestErrors,
  rejectionNotice,
  remark,
  rememberedNotice,
  rolledBackNotices,
  splitNotices,
  wayBackFor,
  rejectionStep,
} from "./notices";

const SKIPPED = "the checks of the release are skipped: nothing shows that the work goes on";

/** Up to this many hosts that were asking for work are probed again. Of more, one is assumed to be still without a job. */
const FEW_ASKERS = 16;

export const releaseChecksFeature: Feature = (start) => {
  let notices: Notice[] = [];
  let steps: NextStep[] = [];
  return Promise.resolve({
    finish: async (end) => {
      const checked = await check(start, end);
      const late = await lateNotices(end);
      const rejection = end.codeVerdicts?.rejection(verdictsAfter(end)?.code);
      notices = [...late, ...checked, ...rejections(end, rejection)];
      steps = rejection ? [rejectionStep(rejection, rejectingCanaries(end))] : [];
    },
    notices: () => notices,
    steps: () => steps,
    outputs(end) {
      const [verdicts, pinned] = [verdictsAfter(end), start.config.source?.commit];
      return Promise.resolve({ verdicts: verdicts && { ...verdicts, ...(pinned && { pinned }) } });
    },
  });
};

/** Returns the verdicts on code after the run. A preview keeps the old ones, because no canary has really run. */
const verdictsAfter = ({ codeVerdicts }: RunEnd) =>
  pulumi.runtime.isDryRun() ? codeVerdicts?.atStart : codeVerdicts?.state;

const rejectingCanaries = ({ results }: RunEnd): string[] =>
  [...results].flatMap(([name, { activate }]) =>
    activate.kind === "verdict" && activate.verdict.failedChecks ? name : [],
  );

/** Reports rejected code if it failed a skippable check. If it did not even run, the host's error says enough. */
function rejections(end: RunEnd, rejection: CodeVerdict | undefined): Notice[] {
  const isSkippable = rejection?.checks?.some((one) => !UNSKIPPABLE.includes(one));
  const remembered = end.codeVerdicts?.failureOnWorker;
  return [
    ...(remembered ? [rememberedNotice(remembered)] : []),
    ...(rejection && isSkippable ? [rejectionNotice(rejection)] : []),
  ];
}

const getsNewCode = (task: Task): boolean =>
  restarts(task) && task.facts !== undefined && bringsNewCode(task.activate.spec, task.facts);

async function check(start: RunStart, end: RunEnd): Promise<Notice[]> {
  const changing = [...end.tasks.values()].filter(getsNewCode);
  if (start.config.rollout.skipChecks) return changing.length > 0 ? [remark(SKIPPED)] : [];
  const switched = changing.filter(({ name }) => isActivated(end.results.get(name)));
  const leader = switched.find(({ name }) => name === start.plan.coordinator);
  const verdicts = changing.flatMap(({ name }) => {
    const result = end.results.get(name)?.activate;
    return result?.kind === "verdict" ? [[name, result.verdict] as const] : [];
  });
  const errors = new Map(verdicts.map(([name, { newErrors = [] }]) => [name, newErrors]));
  const watched = leader && (await checkLeader(leader, start, end));
  if (leader && watched?.after) errors.set(leader.name, newestErrors(watched.after));
  return [
    ...errorNotices(errors),
    ...verdicts.flatMap(([name, verdict]) => canaryNotices(name, verdict)),
    ...(watched?.notices ??
      unwatchedLeader(start.plan.coordinator ?? "", end, switched.length > 0)),
  ];
}

/** Probes once more before busy workers may switch by themselves, and reports a rollback or second leader in this run. */
async function lateNotices({ rolloutGuard, tasks, runDeploy }: RunEnd): Promise<Notice[]> {
  if (tasks.values().some(restarts)) await rolloutGuard?.checkFleet({ isLast: true });
  if (rolloutGuard?.rolledBackOn)
    return rolledBackNotices(rolloutGuard.rolledBackOn, pulumi.getStack());
  if (rolloutGuard?.lateFailure?.kind !== "leads") return [];
  const { host } = rolloutGuard.lateFailure;
  const after = (await rolloutGuard.probe([host])).get(host);
  return splitNotices(host, wayBackFor(runDeploy?.deploy, after, pulumi.getStack()));
}

/**
 * Judges a leader that gets no new code in this run. Otherwise a run that was red, because the leader refused claims,
 * would end green when it is repeated.
 */
function unwatchedLeader(name: string, end: RunEnd, hasShipped: boolean): Notice[] {
  if (
    end.members?.has(name) &&
    hasShipped &&
    !end.rolloutGuard?.lateFailure &&
    !end.rolloutGuard?.rolledBackOn
  )
    return [
      remark(`the leader ${name} gets the release from its installer, which checks it there`),
    ];
  const task = end.tasks.get(name);
  const refusals = task && !restarts(task) && describeRefusals(task.facts);
  return refusals ? [notice(CLAIMS_REFUSED, refusals, "yellow")] : [];
}

/** Returns whether a host asked for work before the run, and has not been silent for a whole soak since. */
function mayStillAsk({ activate, facts }: Task, result: TaskResult | undefined): boolean {
  const verdict = result?.activate.kind === "verdict" ? result.activate.verdict : undefined;
  const wasSilent = (verdict?.soaked ?? 0) >= DEFAULT_SOAK && verdict?.notShown?.["claims"];
  // A deferred worker is busy, and may be drained.
  const isQuiet = wasSilent || verdict?.outcome === "deferred";
  return activate.spec.state === "present" && asksForWork(facts) && !isQuiet;
}

/** Returns whether any host can ask the leader for work now. One that has got a job since the probe cannot. */
async function canAnyClaim(
  leader: string,
  { tasks, results, rolloutGuard }: RunEnd,
): Promise<boolean> {
  const askers = [...tasks.values()]
    .filter((task) => task.name !== leader && mayStillAsk(task, results.get(task.name)))
    .map(({ name }) => name);
  if (!rolloutGuard || askers.length === 0 || askers.length > FEW_ASKERS) return askers.length > 0;
  const found = await rolloutGuard.probe(askers, "daemon");
  return askers.some((name) => !hasGotJob(found.get(name)));
}

/** Watches the leader, and returns its notices, and its facts with the errors of its log. */
async function checkLeader(
  { name, facts: before, target }: Task,
  { config, connector, plan }: RunStart,
  end: RunEnd,
): Promise<{ notices: Notice[]; after?: Facts }> {
  const { tasks, rolloutGuard, runDeploy } = end;
  if (!before || !target) return { notices: [] };
  const options = { longest: config.probeSeconds * 1000 };
  const probe = async (one: ProbeTarget) => {
    const facts = factsOf((await connector.probe([one], options)).get(name));
    rolloutGuard?.observe(new Map([[name, facts]]));
    return facts;
  };
  const hasOtherHosts = plan.hosts
    .values()
    .some((host) => host.action === "deploy" && !tasks.has(host.name));
  runProgress.begin("leader");
  const until = Date.now() + LEADER_SECONDS * 1000;
  runProgress.waitFor([{ what: "it to serve a claim", hosts: [name], end: until }]);
  const result = await watchLeader(before, await canAnyClaim(name, end), {
    knowsAllWorkers: !hasOtherHosts,
    probe: () => probe(daemonOnly(target)),
    sleep: (seconds) => sleep(seconds * 1000),
    now: () => performance.now() / 1000,
  });
  if (result.kind === "refuses") rolloutGuard?.recordRefusals();
  runProgress.begin("checks");
  const request = { ...target.request, newErrors: true };
  const after = await probe(withoutGpuCheck({ ...target, request }));
  const wayBack = wayBackFor(runDeploy?.deploy, after, pulumi.getStack());
  const isSeen = rolloutGuard?.lateFailure?.kind === "refuses" && result.kind !== "refuses";
  const why = "has refused every claim for work";
  const notices = leaderNotices(name, isSeen ? { kind: "refuses", why } : result, wayBack);
  if (config.paths) return { notices, after };
  // The short ending of `fleet deploy` has the canary's notice about missing forwarders already.
  return { notices: notices.map((one) => ({ ...one, isShownByDeploy: undefined })), after };
}
