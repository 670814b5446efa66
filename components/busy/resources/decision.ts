/** Decides which workers are drained during a run, and which are left with a pending switch. Pure. */

import { failureOf } from "../../fleet/resources/commandResult";
import { isActivated, restarts, type Task, type TaskResult } from "../../fleet/resources/task";
import { TRAINS } from "../../fleet/rollout/holds";
import { evaluationsOf, trainingOf } from "../../host/facts/jobs";
import { isArmed } from "../../host/facts/pending";
import { codeDigest } from "../../host/facts/prepared";

export interface Rules {
  /** False if no host may switch by itself, because of the settings or for want of a planned leader. */
  readonly isOn: boolean;
  /** True in a pass of `fleet repair`, which neither extends a switch nor repeats one that has ended. */
  readonly isPass: boolean;
  /** The declared voters and the leader. */
  readonly voters: readonly string[];
}

/** Returns whether the host can restart at any time without a controller. A Mac needs its installer. */
export function maySwitchAlone(task: Task, { isOn, voters }: Rules): boolean {
  const { name, facts, activate, installer, together, handover, voterStep } = task;
  if (!isOn || voters.includes(name) || installer || together || handover || voterStep)
    return false;
  const canRollBack = !!facts?.release.good && !facts.oldDaemon;
  return activate.spec.state === "present" && canRollBack && !!facts.paths;
}

/** Returns whether the host has a switch, armed or ended, to the release that this run wants. */
function hasSameSwitch({ prepare, activate, facts }: Task): boolean {
  const pending = facts?.pendingSwitch;
  if (!pending || prepare.spec.state === "absent" || activate.spec.state === "absent") return false;
  const isSame =
    pending.digest === activate.spec.digest && pending.code === codeDigest(prepare.spec);
  return isSame && activate.decision.kind !== "in-order";
}

/** Returns the request that a host gets before the rollout, so that no outdated switch begins during it. */
export function beforeRollout(task: Task, rules: Rules): "hold" | "cancel" | undefined {
  const { facts } = task;
  if (maySwitchAlone(task, rules)) {
    if (hasSameSwitch(task) && (rules.isPass || isArmed(facts?.pendingSwitch))) return undefined;
    if (restarts(task) && [...trainingOf(facts), ...evaluationsOf(facts)].length > 0) return "hold";
  }
  return facts?.pendingSwitch || facts?.hasDrainLease ? "cancel" : undefined;
}

/** Returns whether a job, and nothing else, has kept the host from its restart. */
export function waitsForJob({ activate, activateDecision: decision }: TaskResult): boolean {
  if (activate.kind === "verdict") return activate.verdict.outcome === "deferred";
  return decision.kind === "waiting" && decision.code === TRAINS.code && !decision.also?.length;
}

/**
 * Returns the request that a host gets at the end of the run.
 * @param task as `beforeRollout` got it
 * @param isTrusted false if the release has failed somewhere, or still needs a canary
 */
export function afterRollout(
  task: Task,
  result: TaskResult,
  isTrusted: boolean,
  rules: Rules,
): "arm" | "cancel" | undefined {
  if (isActivated(result)) return undefined;
  const [before, wasArmed] = [beforeRollout(task, rules), isArmed(task.facts?.pendingSwitch)];
  const isRepeat = rules.isPass && hasSameSwitch(task);
  if (isRepeat && !wasArmed) return undefined;
  if (isTrusted && maySwitchAlone(task, rules)) {
    if (isRepeat) return undefined;
    if (waitsForJob(result) && isPrepared(task, result)) return "arm";
  }
  // An agent that defers its restart drains the host.
  const hasDeferred = rules.isOn && result.activate.kind === "verdict" && waitsForJob(result);
  return before === "hold" || hasDeferred || (wasArmed && !before) ? "cancel" : undefined;
}

function isPrepared(task: Task, result: TaskResult): boolean {
  return (["prepare", "secrets", "join"] as const).every(
    (phase) =>
      task[phase]?.decision.kind !== "waiting" &&
      result[phase].kind !== "left out" &&
      failureOf(result[phase]) === undefined,
  );
}
