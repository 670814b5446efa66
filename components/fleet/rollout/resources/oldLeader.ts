/**
 * A leader that the team's own scripts have started may kill the daemons on other hosts. This gives it its place in a
 * run.
 * Example: a takeover replaces h1's old daemon before w1's, which it would kill.
 * Rules: docs/start/takeover.md
 */

import { type RolloutOptions } from "../rolloutOptions";
import { restartOf } from "../soak";
import { orderRestarts } from "../waves";
import { type HostRun, pendingOf } from "./hostRun";
import { type Turns } from "./turns";

/**
 * Returns, in their order, the hosts whose restarts end an old leader's kills: voters that are down or have another ID,
 * because each adds a vote, and then that leader. Returns none if the run cannot replace such a leader.
 */
export function restartsThatEndKills(
  hosts: readonly HostRun[],
  options: RolloutOptions,
): HostRun[] {
  const pending = pendingOf(hosts).filter(({ task }) => !task.voterStep);
  if (!pending.some(({ task }) => task.killsDaemons)) return [];
  const { starting, voter, worker } = orderRestarts(
    pending
      .map(({ task }) => restartOf(task, options))
      .filter((one) => one.killsDaemons || (one.isVoter && (one.isMisnamed || !one.isAlive))),
  );
  return [...starting, ...voter, ...worker].flatMap((name) =>
    pending.filter((host) => host.name === name),
  );
}

/** Restarts these hosts one at a time, and waits for each one's training as long as the settings allow. */
export async function restartOneByOne(hosts: readonly HostRun[], turns: Turns): Promise<void> {
  for (const host of hosts)
    while (!host.result || turns.isDraining(host)) await turns.take(host, turns.turnOf(host));
}
