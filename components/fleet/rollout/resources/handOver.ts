/**
 * The inventory names another leader. This orders the two restarts, so that there are never two leaders, nor none for
 * long.
 * Example: h1 hands over to h2. h2 fetches the data, h1 restarts as a follower, and only then h2 restarts as the leader.
 * Rules: components/fleet/leader/README.md
 */

import { trainingOf } from "../../../host/facts/jobs";
import { hold } from "../../conditions/hold";
import { DATA_NOT_COPIED } from "../../conditions/leaderData";
import { NEW_LEADER_WAITS, OLD_LEADER_WAITS } from "../../conditions/rolloutHolds";
import { runProgress } from "../../resources/progress";
import { isActivated } from "../../run/task";
import { dataNotCopied, newLeaderNotReady, oldLeaderStays } from "../../voters/handover";
import { type RolloutOptions } from "../rolloutOptions";
import { type HostRun, pendingOf } from "./hostRun";
import { type Turns } from "./turns";
import { behind } from "./waiting";

/** Restarts the old leader only if the new one is ready, and starts the new one only after that. */
export async function handOver(
  hosts: readonly HostRun[],
  turns: Turns,
  options: RolloutOptions,
): Promise<void> {
  const pending = pendingOf(hosts);
  const next = pending.find(({ task }) => task.handover === "to");
  const old = pending.filter(({ task }) => task.handover === "from");
  const isUntried = next && turns.canaryRefusal(next);
  const isPrepared = !next || (!isUntried && (await next.whyUnprepared()) === undefined);
  if (
    next &&
    isPrepared &&
    turns.failures.stopped === undefined &&
    !(await fetchData(next, old, options))
  )
    return;
  const isReady = isPrepared && !(next && old.length > 0 && (await isTraining(next, options)));
  for (const host of old) {
    if (isReady || !next) await turns.take(host, turns.turnOf(host));
    else
      await host.postpone(
        hold(OLD_LEADER_WAITS, newLeaderNotReady(next.name), isPrepared ? "deferred" : "held"),
      );
  }
  if (!next) return;
  const stuck = hosts.find(({ task, result }) => task.handover === "from" && !isActivated(result));
  // An unprepared new leader does not restart here: `take` turns it away with its own reason, such as a failed
  // `prepare` or a missing canary. Postponing it behind the old leader would hide that cause, and make each of the two
  // wait for the other in the recap.
  if (!isPrepared || !stuck) await turns.take(next, next.task.together ?? turns.turnOf(next));
  else await next.postpone(behind(stuck, NEW_LEADER_WAITS, oldLeaderStays(stuck.name)));
}

/** Copies the data to the new leader while the old one still leads. If that fails, it holds both and returns false. */
async function fetchData(
  next: HostRun,
  old: readonly HostRun[],
  { probe }: RolloutOptions,
): Promise<boolean> {
  if (!next.task.fetchData) return true;
  await Promise.all(old.map((host) => host.whyUnprepared()));
  const wait = { host: next.name, what: "the leader's data" };
  const why = await runProgress.during(wait, next.task.fetchData(probe));
  if (why === undefined) return true;
  for (const host of old) await host.postpone(hold(OLD_LEADER_WAITS, newLeaderNotReady(next.name)));
  await next.postpone(hold(DATA_NOT_COPIED, dataNotCopied(why)));
  return false;
}

/**
 * Probes the new leader for training that has begun since the first probe. If it were deferred only after the old one
 * has stopped, the fleet would have no leader.
 */
async function isTraining(
  { name }: HostRun,
  { settings, probe }: RolloutOptions,
): Promise<boolean> {
  if (settings.endJobs) return false;
  return trainingOf((await probe([name])).get(name)).length > 0;
}
