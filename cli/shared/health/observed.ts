/** Reports what the observer has recorded on a host. Pure. */

import { describeShortage, describeStall } from "../../../components/fleet/report/observedText";
import { type Facts } from "../../../components/host/facts";
import { nameRelease, releasesIn } from "../../../components/host/facts/history";
import { type Shortage, type Stall } from "../../../components/host/facts/observed";

const DAY_MS = 24 * 3600 * 1000;
/** A record has only the last time of each place, so other parts may lie between the two. */
const PART_GAP_SECONDS = 30;

/** This key is part of a host's status. It is left out unless `p2p:observer` is on there. */
export interface HostObserved {
  readonly observed?: {
    readonly isActive: boolean;
    /**
     * One that lasts comes first, then those of the running release, and then those with `isEarlier`, each the longest
     * first. A part of a stall without a place comes last. `release` is the one under which its place was first seen.
     */
    readonly stalls: readonly (Stall & {
      readonly release?: string;
      readonly isEarlier: boolean;
    })[];
    /** The newest comes first. Only those of the last 24 hours have `isRecent`. */
    readonly shortages: readonly (Shortage & { readonly isRecent: boolean })[];
  };
}

/** Returns whether a stall has no place, and borders on one that has. They are parts of one stall, whose cause the other names. */
function isUnplacedPart(stall: Stall, all: readonly Stall[]): boolean {
  const hasPlace = ({ cause, stack }: Stall): boolean => cause !== "unseen" || stack.length > 0;
  const borders = (other: Stall): boolean =>
    Math.abs(Date.parse(other.at) - Date.parse(stall.at)) / 1000 <=
    other.seconds + stall.seconds + PART_GAP_SECONDS;
  const isOtherPart = (other: Stall): boolean =>
    other.program === stall.program &&
    other.cause !== "frozen" &&
    hasPlace(other) &&
    borders(other);
  return !hasPlace(stall) && all.some(isOtherPart);
}

export function hostObserved({ observed, history, at: now }: Facts): HostObserved {
  if (!observed) return {};
  const releases = releasesIn(history);
  // A release that has not restarted the daemon has no `began`, and cannot have fixed a stall.
  const runningSince = releases.find(({ began }) => began)?.began ?? releases[0]?.at ?? "";
  const stalls = observed.stalls
    .map((stall) => {
      const first = releases.find(({ at, began = at }) => began <= stall.firstAt);
      const isEarlier = !stall.lasts && stall.at <= runningSince;
      return { ...stall, isEarlier, ...(first && { release: nameRelease(history, first.at) }) };
    })
    .sort(
      (a, b) =>
        Number(isUnplacedPart(a, observed.stalls)) - Number(isUnplacedPart(b, observed.stalls)) ||
        Number(b.lasts) - Number(a.lasts) ||
        Number(a.isEarlier) - Number(b.isEarlier) ||
        b.longestSeconds - a.longestSeconds,
    );
  const shortages = observed.shortages.map((one) => ({
    ...one,
    isRecent: Date.parse(now) - Date.parse(one.at) < DAY_MS,
  }));
  return { observed: { isActive: observed.isActive, stalls, shortages } };
}

/** Returns one line with the worst stall and the worst recent shortage, or none. */
export function observedLine({ observed }: HostObserved): string[] {
  const [stall, ...others] = observed?.stalls ?? [];
  const recent = observed?.shortages.filter(({ isRecent }) => isRecent) ?? [];
  const shortage = recent.find(({ outcome }) => !["lasts", "eased"].includes(outcome)) ?? recent[0];
  const parts = [
    stall && describeStall(stall, stall.release),
    others.length > 0 && `fleet why shows ${others.length + 1} places`,
    shortage && describeShortage(shortage),
  ].filter(Boolean);
  return parts.length === 0 ? [] : [parts.join("; ")];
}
