/**
 * When a host's turn comes, its `activate` gets options that depend on how the run has gone so far. This chooses them.
 * Pure.
 * Example: w1 is the canary, and is told to soak for 60 s. w2 comes later, so it gets no soak, and records w1's verdict.
 * Rules: components/fleet/rollout/README.md#the-verdict-on-code
 */

import { hasSameCode } from "../../host/facts/daemonCode";
import { type ActivateOptions, type Task } from "../run/task";
import { type Trial, type VerdictTracker } from "../run/verdictTracker";
import { type RolloutOptions } from "./rolloutOptions";
import { checksOf } from "./soak";

interface Turn {
  /** Set if the host is a canary. */
  readonly trial: Trial | undefined;
  readonly drainSeconds: number;
  /** True if the host restarts despite an evaluation, because no other canary is left. */
  readonly isLastCanary: boolean;
  readonly mustShowWork?: boolean;
}

export function activateOptions(
  { name, facts, activate, keepsRunning, finishesJobs, heldRelease }: Task,
  { trial, drainSeconds, isLastCanary, mustShowWork }: Turn,
  rollout: RolloutOptions,
  codeVerdicts: VerdictTracker,
): ActivateOptions {
  const { settings, operator, runStart } = rollout;
  const deploy = rollout.deployOn?.(name);
  const getsRelease = activate.spec.state === "present" && !heldRelease;
  const verdicts = getsRelease ? codeVerdicts.toRecordOn(name) : [];
  return {
    soakSeconds: trial?.soakSeconds ?? 0,
    drainSeconds,
    endJobs: settings.endJobs,
    operator,
    runStart,
    ...(deploy && getsRelease && { deploy }),
    ...(trial && codeVerdicts.isLatecomer(name) && { isLatecomer: true }),
    ...(mustShowWork && { mustShowWork }),
    ...(finishesJobs && { keepsClaims: !isLastCanary }),
    ...(trial && { trial, checks: checksOf(rollout) }),
    ...(keepsRunning && facts && hasSameCode(facts) && { expectsSameCode: true }),
    ...(verdicts.length > 0 && { verdicts }),
  };
}
