/** Whether the standby's copy of the leader's data is fresh, and how it is described. Pure. */

import { describeAge } from "../age";
import { plural, size } from "../fleet/report/amounts";
import { type Facts } from "../host/facts";
import { type CopyPart, namePaths, standbyCopy, type StandbyCopy } from "../host/facts/transfers";
import { CAP_PERCENT } from "../ringrift/cleanUp";
import { parseOutput } from "../untrusted";

/** undefined on any host but the standby. */
export const standbyCopyOf = (facts: Facts | undefined): StandbyCopy | undefined =>
  facts?.transfers.copies?.standby;

/** Returns the standby's copy by its own probe, or else by what it has last told a voter's forwarder. */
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
 * True if a complete copy of this leader's data was at most `maxAge` old when that leader was last there.
 * @param goneSeconds for how long the leader has been missed: no copy can be younger than that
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

/** Describes the files that stay behind, or returns undefined if none does. */
export function describeBehind({ behind }: StandbyCopy): string | undefined {
  if (!behind) return undefined;
  const { files, seconds, error } = behind;
  return `has been behind for ${describeAge(seconds)} with ${plural(files, "file")}: ${error}`;
}

/** Such as `its copy of hub-a's data is 40 s old`, with the reason if the last pass failed. */
export function describeCopy({ source, ageSeconds, error }: StandbyCopy): string {
  const state =
    source === null || ageSeconds === null
      ? "it has no complete copy of the leader's data"
      : `its copy of ${source}'s data is ${describeAge(ageSeconds)} old`;
  return error === null ? state : `${state}: ${error}`;
}

/** payload/agent/facts/standby_account.py has the same names. */
export const PART_NAMES: Readonly<Record<CopyPart["kind"], string>> = {
  ratings: "ratings",
  models: "models",
  training: "training files",
  games: "games",
  other: "other files",
};

/** Returns a text such as `games 3 h old, without the latest data/games/a.db`. */
export function describePart({ kind, ageSeconds, missing }: CopyPart): string {
  const age = ageSeconds === null ? "never complete" : `${describeAge(ageSeconds)} old`;
  return `${PART_NAMES[kind]} ${age}${missing ? `, without the latest ${namePaths(missing)}` : ""}`;
}

/** Describes the copy with the age of each kind of file, and with what is missing. */
export function describeAccount(copy: StandbyCopy): string {
  // The copier of 0.6.0 keeps no account.
  const parts = copy.parts?.length ? copy.parts.map(describePart).join("; ") : describeBehind(copy);
  return parts === undefined ? describeCopy(copy) : `${describeCopy(copy)} (${parts})`;
}

/** Says what the copy's room has cost. Each text continues a sentence about the standby, and is no fault. */
export function roomRemarks({ purged, passedLimit }: StandbyCopy): string[] {
  return [
    purged &&
      `dropped its copies of deleted training files early, to stay below ${CAP_PERCENT} % disk: ${namePaths(purged)}`,
    passedLimit &&
      `is over your limit of ${passedLimit} % disk because of its copy, so the daemon gives it no jobs`,
  ].filter((text) => typeof text === "string");
}
