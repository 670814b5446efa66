/** Whether the standby's copy of the leader's data is fresh, and how it is described. Pure. */

import { describeAge } from "../age";
import { plural, size } from "../fleet/report/amounts";
import { type Facts } from "../host/facts";
import { type StandbyCopy } from "../host/facts/transfers";

/** undefined on any host but the standby. */
export const standbyCopyOf = (facts: Facts | undefined): StandbyCopy | undefined =>
  facts?.transfers.copies?.standby;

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
  const { files, bytes, paths, seconds } = deletion;
  const rest = files > paths.length ? ` and ${files - paths.length} more` : "";
  return `keeps ${plural(files, "file")} (${size(bytes)}) that vanished from the leader, most recently ${describeAge(seconds)} ago: ${paths.join(", ")}${rest}`;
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
