/**
 * The rollout has found that hosts cannot get the wanted release: no canary is free, or it has failed on one. This lets them
 * take a new leader, new voters and new secrets all the same.
 * Example: every worker trains, B waits for a canary, and the token is new. The voters restart on A with that token.
 * Rules: components/fleet/deploys/README.md#held-releases
 */

import { hold } from "../../conditions/hold";
import { ROLLOUT_STOPPED } from "../../conditions/rolloutHolds";
import { carrying, getsOtherRelease } from "../../run/holdRelease";
import { type RolloutOptions } from "../rolloutOptions";
import { type HostRun, needsActivation } from "./hostRun";
import { type Turns } from "./turns";
import { isDeferred } from "./waiting";

/** Returns whether any host goes on with its own release. A failure then no longer stops the run, but only that release. */
export async function carryOn(
  hosts: readonly HostRun[],
  turns: Turns,
  { rolloutGuard }: RolloutOptions,
): Promise<boolean> {
  if (rolloutGuard?.rolledBackOn ?? rolloutGuard?.lateFailure) return false;
  const { stopped } = turns.failures;
  const stop = stopped === undefined ? undefined : hold(ROLLOUT_STOPPED, stopped);
  const refused = hosts
    .filter((host) => needsActivation(host) && (!host.result || isDeferred(host.result)))
    .filter(({ task }) => !task.heldRelease && getsOtherRelease(task))
    .flatMap((host) => {
      const why = stop ?? turns.canaryRefusal(host);
      return why?.kind === "waiting" ? { host, why, kept: carrying(host.task, why) } : [];
    });
  // The old leader must not step down for a successor that cannot start.
  const halvesMove = refused.some(({ host, kept }) => host.task.handover === "to" && !kept);
  if (halvesMove || !refused.some(({ kept }) => kept)) return false;
  for (const { host, why, kept } of refused) {
    turns.endDrain(host);
    if (kept) host.carry(kept);
    else if (stop) await host.postpone(why);
  }
  turns.failures.stopped = undefined;
  return true;
}
