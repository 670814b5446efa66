/** Makes each host's task by comparing its facts with its goal. */

import { compareActivate, comparePrepare, compareSecrets, type Drift } from "../../host/compare";
import { type Facts } from "../../host/facts";
import { FORWARDER_SERVICE } from "../../host/forwarderNames";
import { compareJoin, restartWarnings } from "../../host/join";
import { type ProbeResult } from "../../host/probe/types";
import { requiredToken } from "../../host/render";
import { restartsDaemon, restartDrift } from "../../host/restart";
import { type ActivateSpec } from "../../host/spec";
import { matchesLimit } from "../common/limit";
import { decideWork, factsOf, type CommandDecision } from "../conditions/commandDecision";
import { holdsOf } from "../conditions/hostHolds";
import { type FleetConfig } from "./fleetConfig";
import { type HostGoal } from "./goals";
import { holdTask } from "./holdTask";
import { type Task } from "./task";
import { joinWarnings, warningsOf } from "./warnings";

/**
 * Compares a goal with the probe's result, and decides which commands have to run.
 * @param nonce goes into the input of each command that has work
 * @param atOnce true if daemons that will require another token restart together
 */
export function makeTask(
  goal: HostGoal,
  probe: ProbeResult,
  { limit, takeover }: Pick<FleetConfig, "limit" | "takeover">,
  nonce: string,
  atOnce = false,
): Task {
  const isLimited = !matchesLimit(goal.name, limit);
  const facts = factsOf(probe);
  const decide = (compare: (facts: Facts) => readonly Drift[]): CommandDecision =>
    decideWork(probe, isLimited, compare, nonce);
  const prepare = decide((found) => comparePrepare(goal.prepare, found));
  const keepsRunning = facts !== undefined && !restartsDaemon(goal.activate, facts);
  const activate = decide((found) => {
    const drift = compareActivate(goal.activate, found);
    return drift.length === 0 || keepsRunning ? drift : [...drift, ...neededRestart(goal, found)];
  });
  const { secrets, join } = goal;
  const joining = join && decide((found) => compareJoin(join, found));
  const needsPrepare = !facts?.tailnet?.backend;
  const beforeHolds: Task = {
    name: goal.name,
    connection: goal.target.connection,
    isVoter: goal.isVoter,
    prepare: { spec: goal.prepare, decision: prepare },
    secrets: secrets && {
      spec: secrets,
      decision: decide((found) => compareSecrets(secrets, found, tokenOf(goal.activate))),
    },
    ...(join && joining
      ? { join: { spec: join, decision: joining, key: null, needsPrepare } }
      : {}),
    activate: { spec: goal.activate, decision: activate },
    target: goal.target,
    facts,
    keepsRunning,
    together: togetherWith(goal, facts, atOnce),
    contents: goal.contents,
    ...(goal.waits === undefined ? {} : { waits: goal.waits }),
    warnings: [],
  };
  const task = (facts ? holdsOf(goal, facts, takeover) : []).reduce(holdTask, beforeHolds);
  const { decision } = task.prepare;
  const warnings = [
    ...warningsOf([decision, task.activate.decision], goal, facts),
    ...(task.join && facts ? joinWarnings(task.join.decision, facts) : []),
    ...(decision.kind === "needed" && facts
      ? restartWarnings(decision.drift, goal.target.connection, facts)
      : []),
    ...(goal.waits ? [goal.waits.detail] : []),
  ];
  return { ...task, warnings };
}

/** Returns the restart of a running daemon as drift. A daemon that is down has drift of its own. */
function neededRestart({ activate }: HostGoal, { service }: Facts): Drift[] {
  return activate.state === "present" && service?.state === "running"
    ? [restartDrift("needed")]
    : [];
}

function tokenOf(spec: ActivateSpec): string | null {
  return spec.state === "present" ? requiredToken(spec.release) : null;
}

/** Returns the change that this running daemon can only make together with all others, if there is one. */
function togetherWith(
  { prepare, activate }: HostGoal,
  facts: Facts | undefined,
  atOnce: boolean,
): Task["together"] {
  if (activate.state !== "present" || prepare.state !== "present") return undefined;
  if (!facts || facts.release.current === null) return undefined;
  if (atOnce && facts.release.requires !== tokenOf(activate)) return "token";
  const keepsForwarder = prepare.services.some(({ name }) => name === FORWARDER_SERVICE);
  return facts.paths !== null && !keepsForwarder ? "paths" : undefined;
}
