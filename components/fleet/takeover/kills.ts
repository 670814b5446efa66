/** Finds whether the leader kills daemons, and says what ends that. Pure. */

import { formerId } from "../../host/oldDaemon";
import { hostList } from "../../shared/hostList";
import { condition } from "../conditions/catalogue";
import { type Notice, notice, withAdvice } from "../conditions/notice";
import { byHand, change } from "../conditions/step";
import { commandLine } from "../next/commandLine";
import { type NextStep } from "../next/nextStep";
import { isPlanned } from "../run/forecast";
import { type RunEnd, type RunStart } from "../run/hooks";
import { isActivated, restarts, type Task } from "../run/task";
import { judgeLeadership, leads } from "../voters/leadership";
import { hasDaemon } from "../voters/quorum";
import { allowsKills } from "./killGuard";

export const DAEMONS_KILLED = condition({
  code: "daemons-killed",
  light: "yellow",
  text: "An unguarded leader or training loop kills daemons that call themselves unhealthy.",
  remedy:
    "take the leader over or restart it, and restart your own loop after the takeover, or run it with p2p:ringrift",
  step: () => ({
    ...byHand(
      "Stop what kills the daemons: take the leader over or restart it, and restart or disable your own training loop",
    ),
    isConsequence: true,
  }),
});

const SHOWN_HOSTS = 50;
/** By default, a daemon calls itself unhealthy once no more than this share of its disk is free. */
const UNHEALTHY_FREE_SHARE = 0.3;

/** Returns whether the deployer of a leader without the guard would kill this host's daemon. It uses `fuser -k`, which macOS lacks. */
const wouldBeKilled = ({ facts }: Task): boolean =>
  hasDaemon(facts) && facts?.health?.healthy === false && facts.init !== "launchd";

/** Returns whether an old leader may kill this host's daemon. If none answers, it is judged by its free disk space. */
export function isAtRisk(task: Task): boolean {
  const { facts, activate } = task;
  if (activate.spec.state === "absent") return false;
  if (!facts || typeof facts.health?.healthy === "boolean") return wouldBeKilled(task);
  return facts.disk.some((one) => one.freeBytes < one.totalBytes * UNHEALTHY_FREE_SHARE);
}

const isOldLeader = ({ name, facts }: Task): boolean =>
  Boolean(facts?.oldDaemon) && leads(name, facts);

/** Lets the rollout replace an old leader early, if there are daemons that it would kill. */
export function markKillers(tasks: readonly Task[]): readonly Task[] {
  if (!tasks.some(isAtRisk)) return tasks;
  return tasks.map((task) => (isOldLeader(task) ? { ...task, killsDaemons: true } : task));
}

/** Returns the leader of a takeover if it cannot be probed, and nothing shows that it runs our daemon. */
export function unprobedOldLeader(
  { config, plan, previous }: RunStart,
  { tasks, members }: RunEnd,
): string | undefined {
  const facts = new Map([...tasks].map(([name, task]) => [name, task.facts]));
  const hasOld = facts.values().some((found) => found?.oldDaemon);
  if (!config.takeover || !(hasOld || config.inventoryCopy === "whole")) return undefined;
  const { leaders, indirect, followers } = judgeLeadership({ planned: plan.coordinator, facts });
  if (leaders.length > indirect.length || followers.every(({ leader }) => leader === null))
    return undefined;
  // An old daemon's ID may be the name of no host.
  const name = indirect.find((one) => plan.hosts.has(one)) ?? plan.coordinator ?? "";
  const member = members?.get(name);
  const mayBeOld = member
    ? !(member.folder.confirmed ?? (config.paths && member.isCurrent))
    : tasks.has(name) && !facts.get(name) && !previous.releases[name];
  return mayBeOld ? name : undefined;
}

/**
 * Returns the hosts whose takeover replaces the old leader, or none if no old daemon leads. They include the voters
 * with another ID, because the leader's restart needs their votes.
 */
export function oldLeaderFirst(tasks: readonly Task[]): Task[] {
  // With Raft on, several old daemons may lead at once.
  const leaders = tasks.filter(isOldLeader);
  const voters = tasks.filter(({ name, facts, isVoter }) => isVoter && formerId(name, facts));
  return leaders.length > 0 ? [...new Set([...leaders, ...voters])] : [];
}

/**
 * Names the daemons that the leader's deployer kills.
 * @param hasLogins a leader of ours has read the whole inventory, as an old one always has
 * @param up returns the command that takes these hosts over
 */
export function killNotices(
  start: RunStart,
  end: RunEnd,
  hasLogins: boolean,
  stack: string,
  up: (hosts: readonly Task[]) => string,
): Notice[] {
  const [{ config, plan }, { tasks, results }] = [start, end];
  const victims = [...tasks.values()].filter(wouldBeKilled).map(({ name }) => name);
  if (victims.length === 0) return [];
  const kills = `it kills the daemons of ${hostList(victims, SHOWN_HOSTS)} every five minutes, because they call themselves unhealthy; a disk that is 70 % full is enough`;
  if (allowsKills(config))
    return [notice(DAEMONS_KILLED, `while the leader has the whole inventory, ${kills}`)];

  /** Warns until the leader has restarted. In a preview that plans this restart, the notice is green. */
  const untilRestart = (
    leader: Task,
    reason: string,
    advice: string,
    step?: NextStep,
  ): Notice[] => {
    const result = restarts(leader) ? results.get(leader.name) : undefined;
    if (isActivated(result)) return [];
    if (isPlanned(result)) return [notice(DAEMONS_KILLED, reason + advice, "green")];
    return [
      withAdvice(notice(DAEMONS_KILLED, reason), advice, step && { urgency: "leader", ...step }),
    ];
  };
  const first = oldLeaderFirst(
    [...tasks.values()].filter(({ name }) => !isActivated(results.get(name))),
  );
  const old = first.filter(isOldLeader);
  const staying = old.find(({ name }) => !isPlanned(results.get(name)));
  const killer = staying ?? old[0];
  if (killer) {
    const remedy = staying
      ? `take the leader over first, before those hosts: \`${up(first)}\``
      : "up takes the leader over first";
    return untilRestart(
      killer,
      `while the old leader ${killer.name} runs, ${kills}`,
      `. Ours kills none, so ${remedy}`,
      change("Take the leader over first, because our daemon kills none", up(first)),
    );
  }
  const unprobed = unprobedOldLeader(start, end);
  if (unprobed !== undefined) {
    const reason = `the leader ${unprobed} cannot be probed, and may still run its old daemon. If so, ${kills}. Ours kills none, so take the leader over first`;
    return [notice(DAEMONS_KILLED, reason)];
  }
  const name = plan.coordinator ?? "";
  const leader = tasks.get(name);
  if (!hasLogins || leader?.facts?.oldDaemon) return [];
  const isGuarded = ["active", "outdated"].includes(leader?.facts?.killGuard ?? "");
  if (leader && hasDaemon(leader.facts) && !isGuarded)
    return untilRestart(
      leader,
      `the leader was started without the kill guard, so ${kills}`,
      `. After up, run \`${commandLine({}, "restart", name)}\``,
      change(
        "Restart the leader, so that it gets the kill guard",
        commandLine({ stack }, "restart", name),
      ),
    );
  if (leader?.facts) return [];
  const reason = `the leader ${name} cannot be probed. If your own training loop still runs there, ${kills}. Disable that loop (docs/start/takeover.md)`;
  return [{ light: "green", reason }];
}
