/** Makes each host's task by comparing its facts with its goal. */

import { matchesLimit } from "../limit";
import { allowsDowngrade, DOWNGRADE_VARIABLE, whyTooNew } from "../../version";
import { decideWork, factsOf, hold, type CommandDecision } from "../commandDecision";
import { compareActivate, comparePrepare, compareSecrets, type Drift } from "../../host/compare";
import { FORWARDER_SERVICE } from "../../host/forwarderNames";
import { restartsDaemon, SERVICE_RESTART } from "../../host/restart";
import { type Facts } from "../../host/facts";
import { requiredToken } from "../../host/render";
import { type ActivateSpec } from "../../host/spec";
import {
  compareJoin,
  isOverTailnet,
  joinHold,
  type JoinSpec,
  leavingHold,
  restartWarnings,
} from "../../host/join";
import { whyNoTool } from "../../host/toolSource";
import { type ProbeResult } from "../../host/probe/types";
import { whyNoSuccessor } from "../takeover/succession";
import { type FleetConfig } from "./config";
import { type Task } from "../rollout/resources/rollout";
import { storageHold } from "./storage";
import { joinWarnings, warningsOf } from "./warnings";
import { type HostGoal } from "./goals";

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
  const blocked = isBlocked(facts, takeover);
  const stop = facts && stopOf(goal, facts, blocked);
  const decide = (compare: (facts: Facts) => readonly Drift[]): CommandDecision => {
    const decision = decideWork(probe, isLimited, compare, nonce);
    return stop !== undefined && decision.kind === "needed" ? stop : decision;
  };
  const prepare = decide((found) => comparePrepare(goal.prepare, found));
  const keepsRunning = facts !== undefined && !restartsDaemon(goal.activate, facts);
  const activate = decide((found) => {
    const drift = compareActivate(goal.activate, found);
    return drift.length === 0 || keepsRunning ? drift : [...drift, ...restartDrift(goal, found)];
  });
  const { secrets, join } = goal;
  const joining = join && decideJoin(join, goal, decide, facts, takeover);
  return {
    name: goal.name,
    connection: goal.target.connection,
    isVoter: goal.isVoter,
    prepare: { spec: goal.prepare, decision: prepare },
    secrets: secrets && {
      spec: secrets,
      decision: decide((found) => compareSecrets(secrets, found, tokenOf(goal.activate))),
    },
    ...(join && joining ? { join: { spec: join, decision: joining, key: null } } : {}),
    activate: { spec: goal.activate, decision: blocked ?? activate },
    target: goal.target,
    facts,
    keepsRunning,
    together: togetherWith(goal, facts, atOnce),
    contents: goal.contents,
    ...(goal.waits === undefined ? {} : { waits: goal.waits }),
    warnings: [
      ...warningsOf([prepare, activate], goal, facts),
      ...(joining && facts ? joinWarnings(joining, facts) : []),
      ...(prepare.kind === "needed" && facts
        ? restartWarnings(prepare.drift, goal.target.connection, facts)
        : []),
      ...(goal.waits === undefined ? [] : [goal.waits]),
    ],
  };
}

/** Returns the restart of a running daemon as drift. A daemon that is down has drift of its own. */
function restartDrift({ activate }: HostGoal, { service }: Facts): Drift[] {
  return activate.state === "present" && service?.state === "running"
    ? [{ what: SERVICE_RESTART, want: "none", is: "needed" }]
    : [];
}

/** Returns the decision that all of the host's commands get in place of running, if there is one. */
function stopOf(
  goal: HostGoal,
  facts: Facts,
  blocked?: CommandDecision,
): CommandDecision | undefined {
  const why =
    whyNotHere(goal, facts) ?? (blocked ? undefined : whyNoSuccessor(goal.activate, facts));
  if (why !== undefined) return hold(why);
  // Another's daemon would notice our inventory, firewall and forwarder. A forwarder that runs already is kept current.
  return facts.release.good === null || (facts.oldDaemon && !facts.paths) ? blocked : undefined;
}

/** Returns why a reachable host must not be changed at all, or undefined if it may be. */
function whyNotHere({ prepare, activate, target }: HostGoal, facts: Facts): string | undefined {
  const tooNew = whyTooNew("it", facts.writtenBy);
  if (tooNew !== undefined && !allowsDowngrade())
    return `${tooNew}, or take the host back with ${DOWNGRADE_VARIABLE}=true`;
  return (
    whyNoTool(prepare, facts) ??
    leavingHold(prepare, target.connection, facts) ??
    storageHold(activate, facts)
  );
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

function decideJoin(
  spec: JoinSpec,
  { target: { connection } }: HostGoal,
  decide: (compare: (facts: Facts) => readonly Drift[]) => CommandDecision,
  facts: Facts | undefined,
  takeover: boolean,
): CommandDecision {
  const decision = decide((found) => compareJoin(spec, found));
  if (decision.kind !== "needed" || !facts) return decision;
  const overTailnet = isOverTailnet(connection, facts);
  const why = joinHold(spec, facts, { overTailnet, takeover });
  return why === undefined ? decision : hold(`tailnet: ${why}`);
}

/** Returns a decision to wait if another process holds the port, and `p2p:takeover` does not allow ending it. */
function isBlocked(facts: Facts | undefined, takeover: boolean): CommandDecision | undefined {
  const owner = facts?.port.find((candidate) => !candidate.ours);
  if (!owner || takeover) return undefined;
  return { kind: "waiting", cause: "blocked", why: `blocked by ${owner.name}` };
}
