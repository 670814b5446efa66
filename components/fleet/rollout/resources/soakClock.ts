/** Shows the time that is left of the canary's soak. The soak begins on the host, when its new daemon answers. */

import { setTimeout as sleep } from "node:timers/promises";
import { type ProbeAgain } from "../../../host/probe/types";
import { runProgress } from "../../resources/progress";
import { type Task } from "../../run/task";
import { isAlive } from "../../voters/quorum";

const POLL_MS = 2000;
/** A shorter soak is over before a countdown is of any use. */
const SHORTEST_SECONDS = 10;

/** Waits for the canary's `activate`, and starts the countdown as soon as another daemon than before answers there. */
export async function withSoakClock<T>(
  { name, facts: before }: Task,
  seconds: number,
  probe: ProbeAgain,
  activation: Promise<T>,
): Promise<T> {
  if (seconds < SHORTEST_SECONDS || !runProgress.isRead) return activation;
  const isOver = activation.then(
    () => true,
    () => true,
  );
  while (!(await Promise.race([isOver, sleep(POLL_MS, false, { ref: false })]))) {
    const facts = (await probe([name], "daemon")).get(name);
    if (!isAlive(name, facts) || facts?.service?.pid === before?.service?.pid) continue;
    runProgress.countDown(name, seconds);
    break;
  }
  return activation;
}
