/**
 * Some runs record no deploy: those of older versions, and those of the plugin with a saved plan. This reconstructs their
 * deploys from the hosts' own lists of releases. Pure.
 * Example: version 0.10.0 has moved the voters from A to B. That counts as a deploy, so a rollback returns to A.
 * Rules: components/fleet/deploys/README.md#changes-without-a-record
 */

import { releasesIn } from "../../host/facts/history";
import { mostCommon } from "../../shared/order";
import { type History } from "./history";
import { type HostRecord, idAfter, runningCommit } from "./hostRecord";

/** Describes the last change of a host's release by a run that has recorded no deploy. */
export interface UnrecordedChange {
  /** The start of that run, which is the same on all of its hosts. */
  readonly id: string;
  readonly operator: string | null;
  readonly from: string | null;
  readonly to: string | null;
  /** True if the host has been rolled back from it since. */
  readonly isUndone: boolean;
}

/** Returns the changes by host. The first host of a run without a time gives that run its ID. */
export function unrecordedChanges(
  hosts: ReadonlyMap<string, HostRecord>,
): Map<string, UnrecordedChange> {
  const starts = new Map<string, string>();
  const changes = new Map<string, UnrecordedChange>();
  for (const [host, facts] of hosts) {
    const { previous, rolledBackFrom: left, deploy } = facts.release;
    const [last, before] = releasesIn(facts.history);
    const isUndone = last?.action === "rollback";
    // This is the history's entry for the change. There is none if a deploy was recorded for it, or it was a first
    // installation.
    const entry = isUndone ? left && !left.deploy && before : previous && !deploy && last;
    if (!entry) continue;
    const run = entry.run ?? entry.at;
    const id = starts.getOrInsertComputed(run, () =>
      idAfter(undefined, run.includes("T") ? run : entry.at),
    );
    const now = runningCommit(facts);
    const [from, to] = isUndone ? [now, left?.commit ?? now] : [previous?.commit ?? now, now];
    changes.set(host, { id, operator: entry.operator, from, to, isUndone });
  }
  return changes;
}

/**
 * Returns the history with the deploy that a change shows, unless its host has only caught up with the last one.
 * @param all has the changes of the hosts that count for this history. The commit before is the usual one among them.
 */
export function withChange(
  history: History,
  { id, operator, from, to }: UnrecordedChange,
  all: readonly UnrecordedChange[],
): History {
  const { last } = history;
  const isSame = (one: string | null, other: string | null) => history.isSameCode(one, other);
  const isCaughtUp = !isSame(from, to) && last && isSame(to, last.to.commit);
  if (isCaughtUp || id <= (last?.id ?? "")) return history;
  const replaced = all
    .filter((one) => one.id >= id && isSame(one.to, to) && !isSame(one.from, to))
    .map((one) => one.from)
    .filter((commit) => !history.isRejected(commit));
  const commit = isSame(from, to) ? from : (mostCommon(replaced) ?? from);
  const before = { id: last && isSame(commit, last.to.commit) ? last.to.id : "", commit };
  const way = { from: before, to: { id, commit: to } };
  return history.with([{ id, action: "up", operator, ...way, revision: 0, digest: null }]);
}
