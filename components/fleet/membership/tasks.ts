/** Applies the decisions about machines and voters to the hosts' tasks. */

import { isGone } from "../../../hosts/plan/action";
import { planFleet } from "../../../hosts/plan/planFleet";
import { type FleetPlan } from "../../../hosts/plan/types";
import { sha256 } from "../../host/digest";
import { renderVoterFile, voterFilePath } from "../../host/voterFile";
import { condition } from "../conditions/catalogue";
import { type CommandDecision } from "../conditions/commandDecision";
import { hold } from "../conditions/hold";
import { OTHER_FLEET } from "../conditions/probe";
import { fixThenUp, afterOtherHost } from "../conditions/step";
import { holdTask } from "../run/holdTask";
import { type RunStart } from "../run/hooks";
import { type Task } from "../run/task";
import { isUninstalled } from "../run/uninstalled";
import { planOptionsOf } from "../settings/planOptions";
import { isSameList, leaderList } from "./lease";
import { formerName, machineConflicts } from "./machines";
import { OVERRIDE, VOTERS_UNFINISHED } from "./messages";
import { type SafeChange } from "./voterChange";

const MACHINE_TAKEN = condition({
  code: "machine-taken",
  light: "policy",
  scope: "host",
  prevails: true,
  text: "The entry's SSH address belongs to another host.",
  remedy: "correct its ssh_host and ssh_port",
  step: ({ names }) =>
    fixThenUp(`Correct ssh_host and ssh_port of ${names}, which lead to another host's machine`),
});

const KEEPS_OLD_VOTERS = condition({
  code: "keeps-old-voters",
  light: "policy",
  scope: "restart",
  prevails: true,
  text: "The leader still needs this host's vote under the old list of voters.",
  remedy: "run up again when all voters answer",
  step: afterOtherHost,
});

/** A retired entry has nothing to remove from a machine that another fleet has taken. */
const MOVED = {
  kind: "skipped",
  why: "its machine belongs to another fleet now, and is kept: delete this entry",
} as const;

/** Returns whether a host has said that it belongs to a fleet with another ID. */
export function isInOtherFleet({ activate: { decision }, skipped }: Task): boolean {
  return (
    skipped === MOVED.why || (decision.kind === "waiting" && decision.code === OTHER_FLEET.code)
  );
}

/** Holds or skips each entry whose machine belongs to another node, and drops its facts, which are that node's. */
export function onOwnMachines(tasks: readonly Task[], plan: FleetPlan): Task[] {
  const conflicts = machineConflicts(
    tasks.map(({ name, activate, facts }) => ({
      name,
      isLeaving: activate.spec.state === "absent",
      installation: facts?.installation,
    })),
  );
  return tasks.map((task): Task => {
    const hasMoved = isInOtherFleet(task) && isGone(plan.hosts.get(task.name));
    const conflict = hasMoved ? MOVED : conflicts.get(task.name);
    if (!conflict) {
      const former = formerName(task.name, task.facts, plan);
      return former === undefined ? task : { ...task, formerName: former };
    }
    const isHeld = conflict.kind === "held";
    const idle = { ...withoutWork(task), warnings: [conflict.why] };
    return isHeld
      ? holdTask(idle, hold(MACHINE_TAKEN, conflict.why))
      : { ...idle, skipped: conflict.why };
  });
}

/**
 * Skips the hosts that an earlier run has uninstalled: retired ones, and those that no longer answer while
 * the whole fleet is removed, because an uninstall can end the only way to log in. Their commands stay registered, so
 * that the run after an uninstall changes no resource.
 */
export function skipUninstalled(tasks: readonly Task[], start: RunStart): Task[] {
  const { config, plan, previous } = start;
  const wasLeftClean = ({ name, facts }: Task): boolean =>
    config.state === "absent" && !facts && previous.hosts[name]?.state === "absent";
  return tasks.map((task) =>
    isUninstalled(plan.hosts.get(task.name), previous) || wasLeftClean(task)
      ? { ...withoutWork(task), skipped: "it is uninstalled", isUninstalled: true }
      : task,
  );
}

function withoutWork(task: Task): Task {
  const decision: CommandDecision = { kind: "in-order" };
  return {
    ...task,
    prepare: { ...task.prepare, decision },
    secrets: task.secrets && { ...task.secrets, decision },
    ...(task.join ? { join: { ...task.join, decision } } : {}),
    activate: { ...task.activate, decision },
    facts: undefined,
    target: undefined,
    together: undefined,
    warnings: [],
  };
}

export function inSafeOrder(tasks: readonly Task[], change: SafeChange, start: RunStart): Task[] {
  return tasks.map((task) => {
    // Daemons that have to restart together lose their quorum anyway, and the run says so.
    if (task.together !== undefined) return task;
    if (change.waiting.includes(task.name) && !start.config.allowQuorumLoss) {
      const why = `the leader needs its vote, so it keeps the old voters; ${OVERRIDE}`;
      return holdTask(task, hold(KEEPS_OLD_VOTERS, why));
    }
    // A leader that cannot restart now goes on asking its old voters, so it keeps their addresses.
    const { decision } = task.activate;
    const isOld = !isSameList(leaderList(change.after), start.plan.voters.declared);
    if (task.name === change.after.leader && isOld && decision.kind === "waiting")
      return holdTask(task, hold(VOTERS_UNFINISHED, "it gets the new voters when it can restart"));
    const voterStep = change.steps.get(task.name);
    const ordered = voterStep ? { ...task, voterStep } : task;
    const isAsking = change.stillAsked !== undefined && task.name === change.after.leader;
    return isAsking ? stillAsking(ordered, change.stillAsked, start) : ordered;
  });
}

/** Returns the plan of the same file with another `p2p_voters`. */
export function planWith(
  { inventory, config, plan }: RunStart,
  voters: readonly string[],
): FleetPlan {
  const { fleet } = inventory;
  if (!fleet) return plan;
  const listed = voters.map((node, index) => ({ node, index }));
  return planFleet(
    { ...fleet, voters: listed },
    planOptionsOf({ ...config, failedOver: plan.failover }),
  );
}

/** Leaves a former voter in the leader's config/cluster.yaml; the next run removes it. */
function stillAsking(task: Task, former: string, start: RunStart): Task {
  const host = planWith(start, [...start.plan.voters.declared, former]).hosts.get(task.name);
  const { spec } = task.prepare;
  if (host?.action !== "deploy" || spec.state !== "present") return task;
  const text = renderVoterFile(host);
  if (text === null) return task;
  const path = voterFilePath(host);
  const digest = sha256(text);
  const owner = host.connection.user;
  const file = { path, staged: true, digest, mode: "0644", owner, yields: true } as const;
  const files = [...spec.files.filter((other) => other.path !== path), file];
  return {
    ...task,
    prepare: { ...task.prepare, spec: { ...spec, files } },
    contents: new Map([...task.contents, [digest, text]]),
  };
}
