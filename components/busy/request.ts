/** Defines the requests of the agent's phase `pending` (payload/agent/pending/switch.py). */

import { type ActivatePresent } from "../host/spec";

/** A switch expires after this time. The daemon's longest jobs take eight hours. */
export const PENDING_HOURS = 12;

export type PendingRequest =
  /** Removes the pending switch, and ends its drain. */
  | { readonly action: "cancel" }
  /** Removes the pending switch, and drains the host for 20 minutes, so that it takes no job during the run. */
  | { readonly action: "hold" }
  | ArmRequest;

export interface ArmRequest {
  readonly action: "arm";
  readonly spec: ActivatePresent;
  /** The leader has to run this commit. It is null without `p2p:source`. */
  readonly commit: string | null;
  /** True if the checkout is at another commit. */
  readonly needsCommit: boolean;
  /** The `codeDigest` of what has been prepared. */
  readonly code: string;
  readonly leader: string;
  /** True if the leader has this run's release, so that its next switch makes this one outdated. */
  readonly isLeaderDone: boolean;
  /** The release that the host ran at the probe. */
  readonly release: string | null;
  /** The time since the run began. Hosts get durations, because their clocks may be wrong. */
  readonly runSeconds: number;
  /** The time until the switch expires. */
  readonly seconds: number;
}
