/** Defines the requests of the agent's phase `pending` (payload/agent/pending/switch.py). */

import { type Deploy } from "../../host/facts/deploys";
import { type CodeVerdict } from "../../host/facts/verdicts";
import { type ActivatePresent, type RestartRequest } from "../../host/spec";

/** A switch expires after this time. The daemon's longest jobs take eight hours. */
export const PENDING_HOURS = 12;
/** After its job, a worker stays idle this long for a leader that a person has to install. */
export const LEADER_MINUTES = 60;

export type PendingRequest =
  /** Removes the pending switch, and ends every drain but an operator's. The host records what is given. */
  | {
      readonly action: "cancel";
      readonly deploy?: Deploy;
      readonly verdicts?: readonly CodeVerdict[];
    }
  /** Drains the host, for 20 minutes at most and by default. An armed switch stays, and may happen meanwhile. */
  | { readonly action: "hold"; readonly seconds?: number; readonly deploy?: Deploy }
  /** Ends the drain of `hold`. After this rollback to its release, a switch no longer waits for the leader. */
  | { readonly action: "release"; readonly deploy?: Deploy }
  | ArmRequest
  | WayBackRequest;

interface Switch {
  readonly action: "arm";
  /** The commit of the release. It is null without `p2p:source`. */
  readonly commit: string | null;
  readonly leader: string;
  /** False if another stack has the leader, whose deploys are not this stack's. @default true */
  readonly hasOwnLeader?: boolean;
  /** The release that the host ran at the probe. */
  readonly release: string | null;
  /** The time until the switch expires. Hosts get durations, because their clocks may be wrong. */
  readonly seconds: number;
}

/** Arms a switch to a prepared release, which happens once the leader runs that code too. */
export interface ArmRequest extends Switch {
  readonly spec: ActivatePresent;
  /** These commits are the same code for the daemon. */
  readonly sameAs: readonly string[];
  /** True if the checkout is at another commit. */
  readonly needsCommit: boolean;
  /** The `codeDigest` of what has been prepared. */
  readonly code: string;
  /** True if the leader has this run's release, so that its next switch makes this one outdated. */
  readonly isLeaderDone: boolean;
  /** The host stays drained this long after its job, although the leader lacks the code. */
  readonly leaderSeconds: number;
  /** The host's release, if that was withdrawn. It then stays drained, unless a later deploy has that commit again. */
  readonly withdrawn?: { readonly commit: string | null };
  /** The time since the run began. */
  readonly runSeconds: number;
}

/** Arms a rollback, which does not wait for the leader. */
export interface WayBackRequest extends Switch {
  readonly spec: Partial<RestartRequest>;
  /** The digest of the host's previous release. If this is empty, the host is only drained until a run comes. */
  readonly returnsTo: string;
}

/** Returns the request that keeps jobs away from a host until a run gives it the release that the fleet wants. */
export function awaitRun(
  { node, release, leader }: { node: string; release: string | null; leader: string | null },
  deploy: Deploy | undefined,
): WayBackRequest {
  const [commit, seconds] = [deploy?.to.commit ?? null, PENDING_HOURS * 3600];
  const spec = { node, deploy };
  return { action: "arm", returnsTo: "", spec, commit, leader: leader ?? "", release, seconds };
}
