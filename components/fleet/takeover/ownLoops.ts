/**
 * Follows the training loops that the team runs itself. Such a loop runs the deployer out of the guard's reach, and reads
 * the hosts' logins only at its start. So it goes on killing after the takeover has removed them. Pure.
 */

import { findStorageProblem } from "../../host/facts/storage";
import { hostList } from "../../shared/hostList";
import { type Notice, notice, withAdvice } from "../conditions/notice";
import { byHand } from "../conditions/step";
import { awaitsTakeover } from "../conditions/succession";
import { type RunEnd } from "../run/hooks";
import { type Task } from "../run/task";
import { DAEMONS_KILLED, isAtRisk } from "./kills";

const SHOWN_HOSTS = 3;
/** A process's start time moves when the host's clock is corrected. */
const CLOCK_SLACK_SECONDS = 30;

/** Maps a host to the start of its latest loop that has the logins, by the host's own clock. */
export type LoopStarts = Readonly<Record<string, number>>;

/**
 * Returns the running loops that have read the logins. A host that cannot be probed keeps its entry.
 * @param stored the last run's result
 * @param isEnding true while the takeover's last step is under way
 */
export function loopsWithLogins(
  { tasks }: RunEnd,
  stored: LoopStarts,
  isEnding: boolean,
): LoopStarts {
  const known = new Map(Object.entries(stored));
  const latestOn = (task: Task): number | undefined => {
    const [last, loops] = [known.get(task.name), task.facts?.ownLoops];
    if (task.activate.spec.state === "absent") return undefined;
    if (!task.facts || findStorageProblem(task.facts, "hung")) return last;
    const starts = (loops ?? []).flatMap(({ startedAt }) => startedAt ?? []);
    const later = starts.filter((start) => start > (last ?? -Infinity) + CLOCK_SLACK_SECONDS);
    const hasLogins = awaitsTakeover(task.facts) || (isEnding && hasOtherInventory(task));
    if (hasLogins && later.length > 0) return Math.max(...later);
    return later.length < starts.length ? last : undefined;
  };
  return Object.fromEntries(
    [...tasks.values()].flatMap((task) => {
      const start = latestOn(task);
      return start === undefined ? [] : [[task.name, start]];
    }),
  );
}

/** Returns whether the probe has found another copy of the inventory than the wanted one, which has no logins. */
function hasOtherInventory({ prepare: { spec }, facts }: Task): boolean {
  const files = spec.state === "present" ? spec.files : [];
  return files.some(
    ({ path, digest }) =>
      path.endsWith("/distributed_hosts.yaml") && facts?.files[path]?.digest !== digest,
  );
}

/**
 * Warns of the loops that kill daemons.
 * @param killers "all" while the hosts' inventory has the logins
 */
export function loopKillNotices({ tasks }: RunEnd, killers: LoopStarts | "all"): Notice[] {
  const named = (fits: (task: Task) => unknown) =>
    [...tasks.values()].filter(fits).map(({ name }) => name);
  const hosts =
    killers === "all" ? named(({ facts }) => facts?.ownLoops?.length) : Object.keys(killers);
  const victims = named(isAtRisk);
  if (hosts.length === 0 || victims.length === 0) return [];
  const kills = `your own master_loop.py on ${hostList(hosts, SHOWN_HOSTS)} kills the unhealthy daemons of ${hostList(victims, SHOWN_HOSTS)}`;
  const [fact, advice] =
    killers === "all"
      ? [kills, ": disable it, and set p2p:ringrift to true to run it guarded"]
      : [
          `${kills} until you restart it, because it read their logins at its start`,
          ". Restart it once up has changed its host",
        ];
  const step = byHand(
    killers === "all"
      ? "Disable your own master_loop.py, and set p2p:ringrift to true to run it guarded"
      : "Restart your own master_loop.py, once a run has changed its host",
  );
  return [withAdvice(notice(DAEMONS_KILLED, fact), advice, { ...step, urgency: "host" })];
}
