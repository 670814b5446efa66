/** Whether the standby's copy of the leader's data is fresh, and how it is described. Pure. */

import { describeAge } from "../fleet/work/text";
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

/** Such as `its copy of hub-a's data is 40 s old`, with the reason if the last pass failed. */
export function describeCopy({ source, ageSeconds, error }: StandbyCopy): string {
  const state =
    source === null || ageSeconds === null
      ? "it has no complete copy of the leader's data"
      : `its copy of ${source}'s data is ${describeAge(ageSeconds)} old`;
  return error === null ? state : `${state}: ${error}`;
}
