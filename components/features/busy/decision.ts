/**
 * A worker that takes one job after another would never be free for a restart. This decides which workers a run drains
 * before its rollout, and describes their state for `awaitedBy` at its end. Pure.
 * Example: B is deployed while the worker w1 and the voter h2 train. Only w1 is drained and may switch by itself,
 * because nobody would check the quorum before h2's restart.
 * Rules: components/features/busy/README.md
 */

import { TRAINS } from "../../fleet/conditions/rolloutHolds";
import { type Deploys } from "../../fleet/deploys/deploys";
import { failureOf } from "../../fleet/run/commandResult";
import { restarts, type Task, type TaskResult } from "../../fleet/run/task";
import { isStillPending } from "../../host/facts/pending";
import { codeDigest } from "../../host/facts/prepared";
import { type BusyWorker } from "./awaited";

export interface Rules {
  /** False if no host may switch by itself, because of the settings or for want of a planned leader. */
  readonly isOn: boolean;
  /** True in a pass of `fleet repair`, which neither extends a switch nor repeats one that has ended. */
  readonly isPass: boolean;
  /** The declared voters and the leader. */
  readonly voters: readonly string[];
}

/**
 * Returns whether the host may restart later, without a run. A voter could break the quorum, a Mac needs its installer,
 * and a host needs a healthy release to return to, and a forwarder to start the agent.
 */
export function maySwitchAlone(task: Task, { isOn, voters }: Rules): boolean {
  const { name, facts, activate, installer, together, handover, voterStep } = task;
  // Some restarts are safe only at their place in a run. With `together`, all daemons change their token or paths at
  // once, so one that switched alone would lose the others. `handover` and `voterStep` order the restarts of a move of
  // the leader and of a change of voters.
  if (!isOn || voters.includes(name) || installer || together || handover || voterStep)
    return false;
  const canRollBack = !!facts?.release.good && !facts.oldDaemon;
  return activate.spec.state === "present" && canRollBack && !!facts.paths;
}

/** Returns whether the host has a switch, pending or ended, to the release that this run wants. */
export function hasSameSwitch({ prepare, activate, facts }: Task): boolean {
  const pending = facts?.pendingSwitch;
  if (!pending || prepare.spec.state === "absent" || activate.spec.state === "absent") return false;
  const isSame =
    pending.digest === activate.spec.digest && pending.code === codeDigest(prepare.spec);
  const isAlike = !pending.keepsRelease === !activate.spec.keepsRelease;
  return isSame && isAlike && activate.decision.kind !== "in-order";
}

/** Returns whether the host has a pending switch, whose code this run's `prepare` would replace. */
export function hasSwitchToOtherCode({ prepare: { spec }, facts, heldRelease }: Task): boolean {
  const pending = facts?.pendingSwitch;
  if (heldRelease || pending?.keepsRelease) return false;
  if (!pending || !isStillPending(pending) || pending.isRollback || spec.state === "absent")
    return false;
  return pending.code !== codeDigest(spec);
}

/** Returns whether the host's daemon is as this run wants it, or needs no restart for that. */
const needsNoRestart = ({ activate, keepsRunning }: Task): boolean =>
  activate.decision.kind === "in-order" || keepsRunning === true;

/** Returns whether a pass of `fleet repair` leaves the host's switch as it is, so that it can expire, and is not repeated. */
export const isUntouchedByPass = (task: Task, { isPass }: Rules): boolean =>
  isPass && (hasSameSwitch(task) || !!task.facts?.pendingSwitch?.isRollback);

/**
 * Returns the request that a host gets before the rollout. `hold` drains it, so that it begins no job on a release that
 * it is leaving. `cancel` ends a switch or a drain that an earlier command has left, and that it no longer needs.
 */
export function beforeRollout(task: Task, rules: Rules): "hold" | "cancel" | undefined {
  const { facts } = task;
  if (isUntouchedByPass(task, rules)) return undefined;
  if (!maySwitchAlone(task, rules) || needsNoRestart(task))
    return facts?.pendingSwitch || (facts?.hasDrainLease && !restarts(task)) ? "cancel" : undefined;
  const isDrained = hasSameSwitch(task) && isStillPending(facts?.pendingSwitch);
  return restarts(task) && !isDrained ? "hold" : undefined;
}

/** Returns whether a job, and nothing else, has kept the host from its restart. */
export function waitsForJob({ activate, activateDecision: decision }: TaskResult): boolean {
  if (activate.kind === "verdict") return activate.verdict.outcome === "deferred";
  return decision.kind === "waiting" && decision.code === TRAINS.code && !decision.also?.length;
}

/**
 * Describes a worker that the run has not activated.
 * @param isWanted true if the fleet wants this run's release, and hosts may take it by themselves
 */
export function workerAfter(
  task: Task,
  result: TaskResult,
  isWanted: boolean,
  deploys: Deploys | undefined,
): BusyWorker {
  // The agent removes a pending switch whenever it tries another release.
  const hasTried = result.activate.kind === "verdict" && !waitsForJob(result);
  const hasLostCode = hasTried || (hasSwitchToOtherCode(task) && !result.keepsPreparedCode);
  const runsWithdrawnCode = deploys?.runsWithdrawnCode(task.name) ?? false;
  const pending = hasLostCode ? undefined : task.facts?.pendingSwitch;
  // A switch that keeps the release must not replace one that leads off it, or end the drain on withdrawn code.
  const isLeaving = runsWithdrawnCode || (isStillPending(pending) && !pending?.keepsRelease);
  return {
    runsWanted: needsNoRestart(task),
    runsWithdrawnCode,
    isReady:
      isWanted &&
      !(task.heldRelease && isLeaving) &&
      waitsForJob(result) &&
      isPrepared(task, result),
    pending,
  };
}

function isPrepared(task: Task, result: TaskResult): boolean {
  return (["prepare", "secrets", "join"] as const).every(
    (phase) =>
      task[phase]?.decision.kind !== "waiting" &&
      result[phase].kind !== "left out" &&
      failureOf(result[phase]) === undefined,
  );
}
