/** Decides whether a host that waits for another is held or deferred. Pure. */

import { type CommandDecision, defer, hold } from "../../commandDecision";
import { type TaskResult } from "../../resources/task";
import { type CanaryChoice } from "../canary";
import { type HostRun } from "./hostRun";

export function waiting({ cause, why }: Extract<CanaryChoice, { kind: "wait" }>): CommandDecision {
  return cause === "deferred" ? defer(why) : hold(why);
}

/** Returns the decision for a host that waits for this one: deferred if this one is deferred, and otherwise held. */
export function behind({ task, result }: HostRun, why: string): CommandDecision {
  const { decision } = task.activate;
  const cause = result ? obstacleOf(result).cause : decision.kind === "waiting" && decision.cause;
  return cause === "deferred" ? defer(why) : hold(why);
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
