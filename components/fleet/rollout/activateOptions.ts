/** Decides what a host's `activate` is told beside its spec. Pure. */

import { hasSameCode } from "../../host/facts/daemonCode";
import { type ActivateOptions, type Task } from "../run/task";
import { type Trial, type Trials } from "../run/trials";
import { type RolloutOptions } from "./rolloutOptions";
import { checksOf } from "./soak";

interface Turn {
  /** Set if the host is a canary. */
  readonly trial: Trial | undefined;
  readonly drainSeconds: number;
  /** True if the host restarts despite an evaluation, because no other canary is left. */
  readonly isLastCanary: boolean;
}

export function activateOptions(
  { name, facts, activate, keepsRunning, finishesJobs }: Task,
  { trial, drainSeconds, isLastCanary }: Turn,
  rollout: RolloutOptions,
  trials: Trials,
): ActivateOptions {
  const { settings, operator, runStart } = rollout;
  const deploy = rollout.deployOn?.(name);
  const isStaying = activate.spec.state === "present";
  const verdicts = isStaying ? trials.toRecordOn(name) : [];
  return {
    soakSeconds: trial?.soakSeconds ?? 0,
    drainSeconds,
    endJobs: settings.endJobs,
    operator,
    runStart,
    ...(deploy && isStaying && { deploy }),
    ...(trial && trials.isLatecomer(name) && { isLatecomer: true }),
    ...(finishesJobs && { keepsClaims: !isLastCanary }),
    ...(trial && { trial, checks: checksOf(rollout) }),
    ...(keepsRunning && facts && hasSameCode(facts) && { expectsSameCode: true }),
    ...(verdicts.length > 0 && { verdicts }),
  };
}
