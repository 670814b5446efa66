/**
 * Decides whether the standby's copy of the leader's data is fresh enough for a failover, and describes it. Pure.
 * Example: `maxAge` is 10 minutes, and the copy is 16 minutes old. It is fresh if the leader has been gone for 15 of
 * them, and stale if the leader runs.
 * Rules: components/features/copies/README.md
 */

import { plural, size } from "../../fleet/common/amounts";
import { type Facts } from "../../host/facts";
import {
  type CategoryCoverage,
  namePaths,
  standbyCopy,
  type StandbyCopy,
} from "../../host/facts/transfers";
import { CAP_PERCENT } from "../../ringrift/cleanUp";
import { describeAge } from "../../shared/age";
import { parseOutput } from "../../shared/untrusted";

/** Returns the copy's status from a host's facts. Only the standby has one. */
export const standbyCopyOf = (facts: Facts | undefined): StandbyCopy | undefined =>
  facts?.transfers.copies?.standby;

/** A standby that has become the leader reports a copy until the next run, but keeps none. */
export const keepsCopy = (copy: StandbyCopy | undefined): boolean =>
  copy !== undefined && !copy.leads;

/** Tells whether the copy is too old, or missing although it has had time to arrive. */
export const isStale = (copy: StandbyCopy): boolean =>
  !copy.isFirst && !isFresh(copy, copy.source ?? "");

/** Returns the copy's status from the standby's probe, or else from its latest report to a voter. */
export function findCopy(
  standby: string,
  facts: ReadonlyMap<string, Facts | undefined>,
): StandbyCopy | undefined {
  if (facts.get(standby)) return standbyCopyOf(facts.get(standby));
  const [latest] = [...facts.values()]
    .flatMap((found) => found?.paths?.watched[standby]?.standby ?? [])
    .sort((a, b) => a.seconds - b.seconds);
  const parsed = latest && parseOutput("standby", standbyCopy, latest.copy);
  if (!latest || !parsed?.ok) return undefined;
  const aged = <T extends { ageSeconds: number | null }>(one: T): T => ({
    ...one,
    ageSeconds: one.ageSeconds === null ? null : one.ageSeconds + latest.seconds,
  });
  return { ...aged(parsed.value), parts: parsed.value.parts?.map(aged) };
}

/**
 * Tells whether the copy was at most `maxAge` old when this leader was last seen.
 * @param goneSeconds how long the leader has been unreachable, which does not count towards the age
 */
export function isFresh(copy: StandbyCopy | undefined, leader: string, goneSeconds = 0): boolean {
  if (copy?.source !== leader || copy.ageSeconds === null) return false;
  return copy.ageSeconds - goneSeconds <= copy.maxAgeSeconds;
}

export const DELETION_REMEDY =
  "bring the files back, or let them expire with fleet leader --accept-loss (docs/operate/standby.md#files-that-the-leader-no-longer-has)";

/** Describes the large deletions that nobody has accepted, or returns undefined if there are none. */
export function describeDeletion({ deletion }: StandbyCopy): string | undefined {
  if (!deletion) return undefined;
  const { files, bytes, seconds } = deletion;
  return `keeps ${plural(files, "file")} (${size(bytes)}) that vanished from the leader, most recently ${describeAge(seconds)} ago: ${namePaths(deletion)}`;
}

/** Describes the files whose replication is overdue, or returns undefined if there are none. */
export function describeBehind({ behind }: StandbyCopy): string | undefined {
  if (!behind) return undefined;
  const { files, seconds, error } = behind;
  return `has been behind for ${describeAge(seconds)} with ${plural(files, "file")}: ${error}`;
}

/** Returns a text such as `its copy of hub-a's data is 40 s old`, with the error if the last sync failed. */
export function describeCopy({ source, ageSeconds, error, isFirst }: StandbyCopy): string {
  const none = isFirst
    ? "its first copy is under way"
    : "it has no complete copy of the leader's data";
  const state =
    source === null || ageSeconds === null
      ? none
      : `its copy of ${source}'s data is ${describeAge(ageSeconds)} old`;
  return error === null ? state : `${state}: ${error}`;
}

/** payload/agent/copies/standby_coverage.py has the same names. */
export const CATEGORY_NAMES: Readonly<Record<CategoryCoverage["kind"], string>> = {
  ratings: "ratings",
  models: "models",
  training: "training files",
  games: "games",
  other: "other files",
};

/** Returns a text such as `games 3 h old, without the latest data/games/a.db`. */
export function describeCategory({ kind, ageSeconds, missing }: CategoryCoverage): string {
  const age = ageSeconds === null ? "never complete" : `${describeAge(ageSeconds)} old`;
  return `${CATEGORY_NAMES[kind]} ${age}${missing ? `, without the latest ${namePaths(missing)}` : ""}`;
}

/** Describes the copy with the age of each category of files, and with what is missing. */
export function describeCoverage(copy: StandbyCopy): string {
  // The copier of 0.6.0 reports no categories.
  const parts = copy.parts?.length
    ? copy.parts.map(describeCategory).join("; ")
    : describeBehind(copy);
  return parts === undefined ? describeCopy(copy) : `${describeCopy(copy)} (${parts})`;
}

/** Describes the side effects of the copy's disk use. They are not faults; each text follows "the standby". */
export function diskSpaceRemarks({ purged, passedLimit }: StandbyCopy): string[] {
  return [
    purged &&
      `dropped its copies of deleted training files early, to stay below ${CAP_PERCENT} % disk: ${namePaths(purged)}`,
    passedLimit &&
      `is over your limit of ${passedLimit} % disk because of its copy, so the daemon gives it no jobs`,
  ].filter((text) => typeof text === "string");
}
