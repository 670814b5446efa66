import * as z from "zod";
import { list, text } from "../../shared/untrusted";

const entry = z.object({
  at: text(40),
  /** When its daemon was started, which is before a soak. It is left out before 0.9.0. */
  began: text(40).optional(),
  digest: text(64),
  /** This is null if `p2p:source` was not set. */
  commit: text(64).nullable(),
  operator: text(128).nullable(),
  /** Identifies the run of `up`, the same on all of its hosts. It is the run's start, or else its nonce. */
  run: text(64).nullish(),
  /** The version of p2p-fleet. It is left out before 0.4.0. */
  version: text(40).optional(),
  action: z.enum(["up", "rollback"]),
  /** True if only the leader, the voters or secrets have changed, which is no release that a rollback could undo. */
  leadershipOnly: z.boolean().optional(),
  /** The checkout has moved on from this commit, which is the same code for the daemon. */
  sameAs: text(64).optional(),
  /** `rolled-back`: it failed, and the release before is healthy again. `interrupted`: undone after a crash. */
  outcome: z.enum(["ok", "failed", "rolled-back", "interrupted", "deferred"]),
  error: text(200).nullable(),
});

/** Lists the last releases of a host, the newest first. A damaged record does not hide the other facts. */
export const historyFact = list(entry, 10).catch([]).optional();

export type HistoryEntry = z.infer<typeof entry>;

export function actionOf({ action, leadershipOnly }: HistoryEntry): string {
  return leadershipOnly ? `${action} (leader, voters or secrets)` : action;
}

/** Returns the releases that have run on a host, the newest first. */
export function releasesIn(history: readonly HistoryEntry[] = []): HistoryEntry[] {
  return history.filter((one) => one.outcome === "ok" && !one.leadershipOnly && !one.sameAs);
}

/** Names the release of this time by its commit, unless it has only brought other settings or packages. */
export function nameRelease(history: readonly HistoryEntry[] | undefined, time: string): string {
  const [entry, before] = releasesIn(history).filter(({ at }) => at <= time);
  return entry?.commit && entry.commit !== before?.commit
    ? `commit ${entry.commit.slice(0, 7)}`
    : `the release of ${time}`;
}
