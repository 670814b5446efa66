/**
 * Before the leader moves, this says which of its data the new leader would not get, for the plan and for `fleet
 * leader`. Pure.
 * Example: hub-1 is dead, and the operator chooses hub-3, although hub-2 is the standby. The warning says that the
 * ratings, models and games stay behind, and that only hub-2 has a copy.
 * Rules: components/features/copies/README.md
 */

import { size } from "../../fleet/common/amounts";
import { isSeenAlive } from "../../fleet/voters/quorum";
import { type Facts } from "../../host/facts";
import { namePaths, type StandbyCopy } from "../../host/facts/transfers";
import { CAP_PERCENT } from "../../ringrift/cleanUp";
import { describeLoss } from "./loss";
import { describeCoverage, describeBehind, findCopy, CATEGORY_NAMES } from "./standbyCopy";

export const DATA = "ratings, the queue, promoted models, training files";

export interface LeaderMove {
  readonly from: string;
  readonly to: string;
  readonly standby: { readonly host: string; readonly games: boolean } | null;
}

/** Returns one sentence for each cause. `gamesWarning` covers games that the settings leave out. */
export function leftBehind(
  move: LeaderMove,
  facts: ReadonlyMap<string, Facts | undefined>,
): string[] {
  const { from, to, standby } = move;
  if (standby === null)
    return [
      `${DATA} and games stay behind on ${from}; with p2p:standby a move takes them along (docs/operate/standby.md)`,
    ];
  const copy = findCopy(standby.host, facts);
  // The same run may name the next standby, so the new leader may have a copy without being named.
  const own = findCopy(to, facts);
  const hasLoss = (describeLoss(facts, from) ?? copy?.loss) !== undefined;
  if (hasLoss || !(facts.get(from) ?? isSeenAlive(from, facts))) {
    const cause = `${from} ${hasLoss ? "has lost data" : "does not answer"}`;
    if (own) return [`${cause}, so ${to} gets only what it has: ${describeCoverage(own)}`];
    return to === standby.host
      ? [`${cause}, so ${to} gets only its own copy, whose age is not known`]
      : [`${cause}, so ${DATA} and games stay behind; only the standby ${standby.host} has a copy`];
  }
  // A full disk on the leader prevents snapshots, so games that the standby lacks may reach no host.
  const games = copy?.parts?.find(({ kind }) => kind === "games");
  const coverage = own ?? (copy && games && { ...copy, parts: [games] });
  const noSnapshot =
    standby.games && spaceBelowCap(facts.get(from)) <= (own ? 0 : (games?.bytes ?? 0));
  return [
    ...(coverage ? missingFileWarnings(coverage, from) : []),
    ...spaceWarnings(move, spaceBelowCap(facts.get(to)), own ? undefined : copy),
    ...(noSnapshot
      ? [`games stay behind if their snapshot does not fit below ${CAP_PERCENT} % disk on ${from}`]
      : []),
  ];
}

function missingFileWarnings(copy: StandbyCopy, from: string): string[] {
  const unless = `stay behind on ${from}, unless the last copy brings them`;
  if (!copy.parts?.length)
    return copy.behind ? [`files ${unless}: the standby ${describeBehind(copy)}`] : [];
  return copy.parts.flatMap(({ kind, missing }) =>
    missing ? `${CATEGORY_NAMES[kind]} ${unless}: ${namePaths(missing)} (${missing.error})` : [],
  );
}

/** Warns if the data does not fit on the new leader. The sizes come from `needed`, the standby's status. */
function spaceWarnings(
  { from, to, standby }: LeaderMove,
  space: number,
  needed?: StandbyCopy,
): string[] {
  const large = (needed?.parts ?? []).filter(({ kind }) => kind !== "ratings");
  const bytes = large.reduce((sum, category) => sum + category.bytes, 0);
  const kinds = standby?.games ? "models, training files and games" : "models and training files";
  if (space <= 0)
    return [
      `${to} is over ${CAP_PERCENT} % disk, so the ${kinds} that it lacks stay behind on ${from}`,
    ];
  if (space >= bytes) return [];
  return [
    `the ${kinds} take ${size(bytes)}, and ${to} has ${size(space)} left below ${CAP_PERCENT} % disk: what does not fit stays behind on ${from}`,
  ];
}

/** Returns the bytes left below the cap on the disk of `data/standby`, or Infinity if that is not known. */
function spaceBelowCap(facts: Facts | undefined): number {
  const disk = facts?.disk.find(({ hasStore }) => hasStore);
  return disk?.totalBytes
    ? disk.freeBytes - (disk.totalBytes * (100 - CAP_PERCENT)) / 100
    : Infinity;
}
