import { type Facts } from "../facts";

function findFile(
  { upkeep }: Pick<Facts, "upkeep">,
  state: "changed" | "gone",
): string | undefined {
  return upkeep?.changes.find(({ startFile }) => startFile === state)?.is;
}

/**
 * Returns whether a file that the next start needs is gone, or `up` has failed on changed ones. Most other changes are
 * sound updates.
 */
export function lacksStartFiles(facts: Pick<Facts, "upkeep" | "lastRun">): boolean {
  const hasFailed = facts.lastRun?.phase === "prepare" && !facts.lastRun.ok;
  return Boolean(findFile(facts, "gone") ?? (hasFailed && findFile(facts, "changed")));
}

/** Returns why a running daemon might not come back after a crash. */
export function startWarnings({ upkeep, service }: Pick<Facts, "upkeep" | "service">): string[] {
  const changed = findFile({ upkeep }, "gone") ?? findFile({ upkeep }, "changed");
  const isUnsupervised = service?.alterations.some(({ want }) => want === "supervised");
  return [
    ...(isUnsupervised ? ["the daemon has outlived its supervisord: run up"] : []),
    ...(service?.edited ? ["the daemon's service file was changed by hand: run up"] : []),
    ...(changed ? [`may not start again: ${changed}; up checks that`] : []),
  ];
}
