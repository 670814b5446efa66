/** Finds whether the leader kills daemons, and says what ends that. Pure. */

import { shellWord } from "../../../../hosts/finding";
import { formerId } from "../../../host/oldDaemon";
import { leads } from "../../leader/leadership";
import { hasDaemon } from "../../quorum";
import { hostList } from "../../report/hostList";
import { type Notice, notice } from "../../report/notice";
import { type RunEnd, type RunStart } from "../../resources/feature";
import { isActivated, restarts, type Task } from "../../resources/task";
import { isPlanned } from "../../rollout/resources/forecast";
import { allowsKills } from "../killGuard";
import { condition } from "../../conditions/catalogue";

const DAEMONS_KILLED = condition({
  code: "daemons-killed",
  light: "yellow",
  text: "An unguarded leader or training loop kills daemons that call themselves unhealthy.",
  remedy: "take the leader over or restart it, and run the loop with p2p:ringrift",
});

const SHOWN_HOSTS = 50;

/** Returns whether the deployer of a leader without the guard would kill this host's daemon. It uses `fuser -k`, which macOS lacks. */
export const wouldBeKilled = ({ facts }: Task): boolean =>
  hasDaemon(facts) && facts?.health?.healthy === false && facts.init !== "launchd";

const isOldLeader = ({ name, facts }: Task): boolean =>
  Boolean(facts?.oldDaemon) && leads(name, facts);

/** Lets the rollout replace an old leader early, if there are daemons that it would kill. */
export function markKillers(tasks: readonly Task[]): readonly Task[] {
  if (!tasks.some(wouldBeKilled)) return tasks;
  return tasks.map((task) => (isOldLeader(task) ? { ...task, killsDaemons: true } : task));
}

/**
 * Warns that the team's own training loop runs the deployer too, out of the guard's reach.
 * @param hasLogins false after the last step, when only a loop that was started before it has them
 */
export function loopKillNotices({ tasks }: RunEnd, hasLogins: boolean): Notice[] {
  const named = (fits: (task: Task) => unknown) =>
    [...tasks.values()].filter(fits).map(({ name }) => name);
  const [hosts, victims] = [named(({ facts }) => facts?.ownLoops?.length), named(wouldBeKilled)];
  if (hosts.length === 0 || victims.length === 0) return [];
  const kills = `your own master_loop.py on ${hostList(hosts, 3)} kills the unhealthy daemons of ${hostList(victims, 3)}`;
  return hasLogins
    ? [
        notice(
          DAEMONS_KILLED,
          `${kills}: disable it, and set p2p:ringrift to true to run it guarded`,
        ),
      ]
    : [{ light: "green", reason: `${kills} until you restart it` }];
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
  { config, plan }: RunStart,
  { tasks, results, members }: RunEnd,
  hasLogins: boolean,
  up: (hosts: readonly Task[]) => string,
): Notice[] {
  const victims = [...tasks.values()].filter(wouldBeKilled).map(({ name }) => name);
  if (victims.length === 0) return [];
  const kills = `it kills the daemons of ${hostList(victims, SHOWN_HOSTS)} every five minutes, because they call themselves unhealthy; a disk that is 70 % full is enough`;
  if (allowsKills(config))
    return [notice(DAEMONS_KILLED, `while the leader has the whole inventory, ${kills}`)];

  /** A preview has the colour of the `up` that follows it. */
  const untilRestart = (leader: Task, reason: string): Notice[] => {
    const result = restarts(leader) ? results.get(leader.name) : undefined;
    return isActivated(result)
      ? []
      : [notice(DAEMONS_KILLED, reason, isPlanned(result) ? "green" : "yellow")];
  };
  const first = oldLeaderFirst(
    [...tasks.values()].filter(({ name }) => !isActivated(results.get(name))),
  );
  if (first[0])
    return untilRestart(
      first[0],
      `while the old leader ${first[0].name} runs, ${kills}. Ours kills none, so take the leader over first, before those hosts: \`${up(first)}\``,
    );
  const name = plan.coordinator ?? "";
  const leader = tasks.get(name);
  if (!hasLogins || leader?.facts?.oldDaemon) return [];
  if (leader?.facts && hasDaemon(leader.facts) && leader.facts.killGuard !== "active")
    return untilRestart(
      leader,
      `the leader was started without the kill guard, so ${kills}. After up, run \`npx fleet restart ${shellWord(name)}\``,
    );
  if (leader?.facts) return [];
  const remedy = members?.has(name) ? "Install its folder" : "Take it over";
  const reason = `the leader ${name} cannot be probed. If its old daemon or your own training loop still runs there, ${kills}. ${remedy} first, and disable that loop (docs/start/takeover.md)`;
  return [{ light: "green", reason }];
}
