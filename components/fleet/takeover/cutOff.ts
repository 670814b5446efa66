/** Holds the hosts of a run that would end with daemons that cannot reach their live leader. Pure. */

import { hostList } from "../../shared/hostList";
import { condition } from "../conditions/catalogue";
import { hold, type Waiting } from "../conditions/hold";
import { holdTask } from "../conditions/holdTask";
import { judgeLeadership } from "../leader/leadership";
import { ALLOW_CUT_OFF, CUT_OFF_OVERRIDE, isSet } from "../overrides";
import { mayBeWorking } from "../quorum";
import { keepRunningWork } from "../rollout/runningWork";
import { type RunStart } from "../run/hooks";
import { type Task } from "../run/task";
import { findHeardDaemons, toKeep } from "./heardDaemons";
import { oldDaemonsOf } from "./heardNotices";

const CUT_OFF = condition({
  code: "would-cut-off",
  light: "policy",
  scope: "host",
  text: "After the change, some daemons could not reach the leader.",
  remedy: "let all hosts change in one run, with the old daemons' token, or use --allow-cut-off",
});

const SHOWN_HOSTS = 4;

interface CutOff {
  /** These hosts must not change. */
  readonly hosts: readonly Task[];
  readonly decision: Waiting;
}

const isForwarded = ({ facts }: Task): boolean => Boolean(facts?.paths && facts.release.good);

/** Returns the tasks, with a hold on those that would cut a daemon off. */
export function withoutCutOff(tasks: readonly Task[], start: RunStart): Task[] {
  const cutOff = isSet(ALLOW_CUT_OFF)
    ? undefined
    : (byHeardDaemons(tasks, start) ?? findCutOff(tasks, start));
  const held = new Set(cutOff?.hosts.map(({ name }) => name));
  return tasks.map((task) =>
    cutOff && held.has(task.name) ? holdTask(task, cutOff.decision) : task,
  );
}

/** Returns the hosts to hold, or undefined if the run cuts nobody off. */
function findCutOff(tasks: readonly Task[], start: RunStart): CutOff | undefined {
  const { config, plan, shardPlan, previous } = start;
  const wasMoved = (previous.leader?.node ?? plan.coordinator) !== plan.coordinator;
  const isMove = wasMoved || tasks.some(({ handover, facts }) => handover && !facts?.oldDaemon);
  if (config.state !== "present" || plan.failover || isMove) return undefined;
  const facts = new Map(tasks.map((task) => [task.name, task.facts]));
  const [leader] = judgeLeadership({ planned: plan.coordinator, facts }).leaders;
  // The leader of another stack changes in that stack's run.
  if (leader === undefined || (plan.hosts.has(leader) && !shardPlan.hosts.has(leader)))
    return undefined;
  const live = keepRunningWork(tasks, config.rollout).filter(
    ({ name, facts: found, activate }) =>
      activate.spec.state === "present" && mayBeWorking(name, found),
  );
  return (
    byToken(live, leader, config.requireAuth) ?? byForwarders(live, leader, config.paths !== null)
  );
}

/** Holds the fleet's first forwarders if they would cut off an old daemon that no run can replace. Later ones pass. */
function byHeardDaemons(tasks: readonly Task[], start: RunStart): CutOff | undefined {
  const { config, plan } = start;
  const present = tasks.filter(({ facts, activate }) => facts && activate.spec.state === "present");
  const core = present.filter(({ name, isVoter }) => isVoter || name === plan.coordinator);
  const hasBegun = (core.length > 0 ? core : present).some(isForwarded);
  if (!config.paths || plan.failover || hasBegun) return undefined;
  const hosts = present.filter((task) => !isForwarded(task));
  const changesDaemon = hosts.some(
    ({ name, facts }) => mayBeWorking(name, facts) && (config.takeover || !facts?.oldDaemon),
  );
  const names = changesDaemon ? toKeep(findHeardDaemons(tasks, start).now) : [];
  if (names.length === 0) return undefined;
  const why = `the forwarders would cut off ${oldDaemonsOf(names)}. If you have just stopped it, run up again in a few minutes. ${CUT_OFF_OVERRIDE}`;
  return { hosts, decision: hold(CUT_OFF, why) };
}

/** Holds old daemons that have a cluster token while ours get none: they would refuse the requests of ours. */
function byToken(live: readonly Task[], leader: string, requireAuth: boolean): CutOff | undefined {
  const hosts = live.filter(({ facts }) => facts?.oldDaemon?.hasToken);
  if (requireAuth || hosts.length === 0 || live.every(({ name }) => name === leader))
    return undefined;
  const remedy = "set p2p:clusterToken to it, and p2p:requireAuth to true";
  return {
    hosts,
    decision: hold(CUT_OFF, `the old daemons have a cluster token: ${remedy}. ${CUT_OFF_OVERRIDE}`),
  };
}

/** Holds a change that separates hosts from the leader: a daemon with a forwarder cannot reach one without. */
function byForwarders(
  live: readonly Task[],
  leader: string,
  isWanted: boolean,
): CutOff | undefined {
  const hosts = live.filter((task) => isForwarded(task) !== isWanted);
  if (!live.some(({ name }) => name === leader)) {
    // The leader cannot be probed. It has not changed as long as one of these hosts hears it.
    const facts = new Map(hosts.map((task) => [task.name, task.facts]));
    if (!judgeLeadership({ planned: leader, facts }).leaders.includes(leader)) return undefined;
    const why = `${isWanted ? "with a" : "without its"} forwarder it would lose the leader ${leader}, which this run cannot change. If that is self-managed, install its new folder, and run up a minute later`;
    return { hosts, decision: hold(CUT_OFF, `${why}. ${CUT_OFF_OVERRIDE}`) };
  }
  // Turning forwarders off is a joint change already, and a host that follows the leader only gains.
  if (!isWanted || !hosts.some(({ name }) => name === leader)) return undefined;
  const causes = hosts.map(({ activate: { decision } }) => "cause" in decision && decision.cause);
  const staying = hosts.filter((_, index) => causes[index]).map(({ name }) => name);
  if (staying.length === 0) return undefined;
  const why = `the forwarders would cut hosts off from the leader ${leader}, because ${hostList(staying, SHOWN_HOSTS)} cannot change in this run. ${CUT_OFF_OVERRIDE}`;
  const onlyTraining = causes.every((cause) => !cause || cause === "deferred");
  return { hosts, decision: hold(CUT_OFF, why, onlyTraining ? "deferred" : "held") };
}
