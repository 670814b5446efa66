import { type Facts } from "../facts";

function changedFiles({ upkeep }: Pick<Facts, "upkeep">): string[] {
  const changes = (upkeep?.changes ?? []).filter(({ want }) => want === "known to start");
  return changes.map(({ is }) => is).filter((text) => text !== "not checked yet");
}

const GONE = / is gone( \(and \d+ more\))?$/;

/**
 * Returns whether a file that the next start needs is gone, or `up` has failed on changed ones. Most other changes are
 * sound updates.
 */
export function lacksStartFiles(facts: Pick<Facts, "upkeep" | "lastRun">): boolean {
  const hasFailed = facts.lastRun?.phase === "prepare" && !facts.lastRun.ok;
  return changedFiles(facts).some((text) => hasFailed || GONE.test(text));
}

/**
 * Returns why a running daemon might not come back after a crash. The texts are those of payload/agent/release/built_on.py and
 * payload/agent/services/handover.py.
 */
export function startWarnings({ upkeep, service }: Pick<Facts, "upkeep" | "service">): string[] {
  const texts = changedFiles({ upkeep });
  const changed = texts.find((text) => GONE.test(text)) ?? texts[0];
  const isUnsupervised = service?.alterations.some(({ want }) => want === "supervised");
  return [
    ...(isUnsupervised ? ["the daemon has outlived its supervisord: run up"] : []),
    ...(service?.edited ? ["the daemon's service file was changed by hand: run up"] : []),
    ...(changed ? [`may not start again: ${changed}; up checks that`] : []),
  ];
}
