/** Keeps exactly one leader: adds its part to the hosts, orders a move, and has the stack remember it. */

import * as pulumi from "@pulumi/pulumi";
import { isGone } from "../../../hosts/plan/action";
import { type Notice, notice } from "../report/notice";
import { condition } from "../conditions/catalogue";
import { holdTask } from "../conditions/holdTask";
import { hold } from "../conditions/hold";
import {
  type Handover,
  isFlagged,
  planHandover,
  NEW_LEADER_WAITS,
  OLD_LEADER_WAITS,
} from "./handover";
import {
  assignLeader,
  type FormerLeader,
  type LeaderState,
  type UnknownHosts,
} from "../state/leader";
import { leaderPart, starterProgram } from "./part";
import { isSpared } from "./spared";
import { formerLeaderWarning } from "./leadershipText";
import { sha256 } from "../../host/digest";
import { type Feature, type RunEnd, type RunStart } from "../run/hooks";
import { isActivated, type Task } from "../run/task";
import { endQueueRestart, planQueueRestart, type QueueRestart } from "./queueRestart";

const QUEUE_REFUSES = condition({
  code: "queue-refuses",
  light: "yellow",
  text: "The leader's queue gives a new host no jobs.",
  remedy: "run up again, or restart the leader with fleet restart",
});

export const leaderFeature: Feature = (start) => {
  const { config, plan, previous } = start;
  const state = assignLeader(plan.coordinator, previous.leader);
  const hasCopy = config.inventoryCopy !== "none";
  // Of several stacks, the one with the voters has the leader and keeps the memory.
  const keepsState = config.state === "present" && (config.shard?.voters ?? null) === null;
  const former = keepsState ? state.pending : [];
  let notices: Notice[] = [];
  let restart: QueueRestart = { tasks: [], unknown: {}, asking: [] };
  let unknown: UnknownHosts = {};
  return Promise.resolve({
    staged: new Map(config.paths ? [[sha256(starterProgram()), starterProgram()]] : []),
    // The placeholder of self-provisioned machines is not in the plan, and gets no copies.
    part: (host) =>
      leaderPart(host, state, hasCopy, plan.hosts.has(host.name) && isSpared(host, config)),
    register: (tasks) => {
      restart = planQueueRestart(withHandover(tasks, plan.coordinator, former), start);
      return Promise.resolve(restart.tasks);
    },
    finish: (end) => {
      const queue = endQueueRestart(restart, plan.coordinator, end, pulumi.runtime.isDryRun());
      unknown = queue.unknown;
      const light = queue.isRefusing ? "yellow" : "green";
      notices = [
        ...noticesOf(start, former, end).map((reason): Notice => ({ light: "green", reason })),
        ...queue.notices.map((reason) => notice(QUEUE_REFUSES, reason, light)),
      ];
      return Promise.resolve();
    },
    notices: () => notices,
    outputs: (end) =>
      Promise.resolve(keepsState ? { leader: remember(start, state, unknown, end) } : {}),
  });
};

function withHandover(
  tasks: readonly Task[],
  planned: string | null,
  former: readonly FormerLeader[],
): readonly Task[] {
  const hosts = tasks.map(({ name, facts, activate }) => ({
    name,
    facts,
    decision: activate.decision,
    isLeaving: activate.spec.state === "absent",
  }));
  const names = former.map(({ host }) => host);
  const handover = planHandover(hosts, planned, names);
  return handover ? tasks.map((task) => inHandover(task, handover)) : tasks;
}

function inHandover(task: Task, { from, to, held }: Handover): Task {
  const why = held.get(task.name);
  if (why === undefined) {
    if (task.name === to) return { ...task, handover: "to" };
    return from.includes(task.name) ? { ...task, handover: "from" } : task;
  }
  return holdTask(task, hold(task.name === to ? NEW_LEADER_WAITS : OLD_LEADER_WAITS, why));
}

function noticesOf(start: RunStart, former: readonly FormerLeader[], end: RunEnd): string[] {
  const { config, plan, previous } = start;
  const renamed = [...end.tasks.values()].map(({ formerName }) => formerName);
  const outOfReach = former.filter(
    ({ host }) =>
      !end.tasks.get(host)?.facts && !end.members?.get(host)?.isCurrent && !renamed.includes(host),
  );
  const warnings = outOfReach.map(({ host, stepsDown }) => {
    // The fleet no longer admits its forwarder, which therefore may never hear of the new leader.
    if (isGone(plan.hosts.get(host)))
      return `${host}, the old leader, still has its flag, but has left the fleet: if the machine returns, stop its daemon yourself`;
    return stepsDown && config.paths
      ? `${host}, the old leader, still has its flag; its path forwarder makes it step down when it returns`
      : formerLeaderWarning(host, true);
  });
  const isMove = former.length > 0 && previous.leader?.node !== plan.coordinator;
  if (!isMove || plan.coordinator === null) return warnings;
  if (config.inventoryCopy === "none")
    warnings.push(
      `p2p:inventoryCopy is none: set preferred_leader to ${plan.coordinator} in the daemons' own inventory, and restart them`,
    );
  if (config.shard)
    warnings.push("the leader has moved: run up on the fleet's other stacks as well");
  return warnings;
}

function remember(
  { config, shardPlan }: RunStart,
  state: LeaderState,
  unknownHosts: UnknownHosts,
  end: RunEnd,
): LeaderState {
  const isCurrent = (host: string): boolean =>
    end.members?.get(host)?.isCurrent === true ||
    isActivated(end.results.get(host)) ||
    end.tasks.get(host)?.activate.decision.kind === "in-order";
  const mayHaveFlag = ({ host }: FormerLeader): boolean => {
    if (!shardPlan.hosts.has(host) || isCurrent(host)) return false;
    const task = end.tasks.get(host);
    return !task?.facts || task.activate.spec.state === "absent" || isFlagged(task.facts, false);
  };
  const { node, term, movedFrom } = state;
  return {
    node,
    term,
    stepsDown: node !== null && isCurrent(node) ? config.paths !== null : state.stepsDown,
    pending: state.pending.filter(mayHaveFlag),
    movedFrom,
    ...(Object.keys(unknownHosts).length > 0 ? { unknownHosts } : {}),
  };
}
