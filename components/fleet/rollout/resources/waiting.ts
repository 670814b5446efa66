/**
 * A host that waits for another is deferred if only a job is in the way, and otherwise held. This decides which. Pure.
 * Example: the change of voters waits for h2. If h2 trains, h3 is deferred too. If h2 has failed, h3 is held.
 * Rules: components/fleet/rollout/README.md#waiting-for-training
 */

import { type Hold, hold, type Waiting } from "../../conditions/hold";
import { NO_CANARY } from "../../conditions/rolloutHolds";
import { type TaskResult } from "../../run/task";
import { type CanaryChoice } from "../canary";
import { type HostRun } from "./hostRun";

export function waiting({ cause, why }: Extract<CanaryChoice, { kind: "wait" }>): Waiting {
  return hold(NO_CANARY, why, cause);
}

/** Returns the decision for a host that waits for this one: deferred if this one is deferred, and otherwise held. */
export function behind({ task, result }: HostRun, entry: Hold, why: string): Waiting {
  const { decision } = task.activate;
  const cause = result ? obstacleOf(result).cause : decision.kind === "waiting" && decision.cause;
  return hold(entry, why, cause === "deferred" ? cause : "held");
}

/** Returns why a host that has had its turn gets no other. */
export function obstacleOf({ activate, activateDecision }: TaskResult): {
  cause: string;
  why: string;
} {
  if (activateDecision.kind === "waiting") return activateDecision;
  const cause = activate.kind === "verdict" ? activate.verdict.outcome : activate.kind;
  return { cause, why: cause === "lost" ? "its session was lost" : cause };
}

/** Returns whether a job has deferred the host, by the run's decision or by its agent's. */
export const isDeferred = (result: TaskResult | undefined): boolean =>
  result !== undefined && obstacleOf(result).cause === "deferred";
