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

export const DATA = "ratings, the queue, promoted models, training files and games";

export interface LeaderMove {
  readonly from: string;
  readonly to: string;
  readonly standby: { readonly host: string; readonly games: boolean } | null;
  /** The old leader is retired, or its entry is deleted. @default false */
  readonly hasLeft?: boolean;
}

type FleetFacts = ReadonlyMap<string, Facts | undefined>;

export const withoutTransfers = (from: string): string =>
  `${DATA} stay behind on ${from}, because only transfers carry them (docs/operate/transfers.md)`;

/** Says what stays behind with an old leader that gives out no data. Returns undefined if it does. */
export function leftBehind(move: LeaderMove, facts: FleetFacts): string | undefined {
  const { from, to, standby } = move;
  const cause = whyNoSource(move, facts);
  if (cause === undefined) return undefined;
  // The same run may name the next standby, so the new leader may have a copy without being named.
  const own = findCopy(to, facts);
  const lone =
    move.hasLeft || !facts.get(from) ? "; the games of departed workers stay behind" : "";
  const games = standby?.games === false ? "; games stay behind" : lone;
  if (own) return `${cause}, so ${to} gets only what it has: ${describeCoverage(own)}${games}`;
  if (to === standby?.host)
    return `${cause}, so ${to} gets only its own copy, whose age is not known${games}`;
  const copy = standby ? `; only the standby ${standby.host} has a copy` : ` on ${from}`;
  return `${cause}, so ${DATA} stay behind${copy}`;
}

function whyNoSource(
  { from, standby, hasLeft }: LeaderMove,
  facts: FleetFacts,
): string | undefined {
  if (hasLeft) return `${from} has left the fleet`;
  const copy = standby ? findCopy(standby.host, facts) : undefined;
  if ((describeLoss(facts, from) ?? copy?.loss) !== undefined) return `${from} has lost data`;
  return (facts.get(from) ?? isSeenAlive(from, facts)) ? undefined : `${from} does not answer`;
}

/** Returns one sentence for each thing that may keep a live leader's data from arriving, and so hold the move. */
export function obstaclesOf(move: LeaderMove, facts: FleetFacts): string[] {
  const { from, to, standby } = move;
  const copy = standby ? findCopy(standby.host, facts) : undefined;
  const own = findCopy(to, facts);
  // A full disk on the leader prevents snapshots, so games that the standby lacks may reach no host.
  const games = copy?.parts?.find(({ kind }) => kind === "games");
  const coverage = own ?? (copy && games && { ...copy, parts: [games] });
  const noSnapshot = spaceBelowCap(facts.get(from)) <= (own ? 0 : (games?.bytes ?? 0));
  return [
    ...(coverage ? missingFileWarnings(coverage) : []),
    ...spaceWarnings(to, spaceBelowCap(facts.get(to)), own ? undefined : copy),
    ...(noSnapshot
      ? [`a snapshot of the games may not fit below ${CAP_PERCENT} % disk on ${from}`]
      : []),
  ];
}

function missingFileWarnings(copy: StandbyCopy): string[] {
  if (!copy.parts?.length) return copy.behind ? [`the standby ${describeBehind(copy)}`] : [];
  return copy.parts.flatMap(({ kind, missing }) =>
    missing
      ? `the standby lacks ${CATEGORY_NAMES[kind]}: ${namePaths(missing)} (${missing.error})`
      : [],
  );
}

/** Warns if the data does not fit on the new leader. The sizes come from `needed`, the standby's status. */
function spaceWarnings(to: string, space: number, needed?: StandbyCopy): string[] {
  const large = (needed?.parts ?? []).filter(({ kind }) => kind !== "ratings");
  const bytes = large.reduce((sum, category) => sum + category.bytes, 0);
  if (space <= 0)
    return [`${to} is over ${CAP_PERCENT} % disk, so it takes no models, training files or games`];
  if (space >= bytes) return [];
  return [
    `the large files take ${size(bytes)}, and ${to} has ${size(space)} left below ${CAP_PERCENT} % disk`,
  ];
}

/** Returns the bytes left below the cap on the disk of `data/standby`, or Infinity if that is not known. */
function spaceBelowCap(facts: Facts | undefined): number {
  const disk = facts?.disk.find(({ hasStore }) => hasStore);
  return disk?.totalBytes
    ? disk.freeBytes - (disk.totalBytes * (100 - CAP_PERCENT)) / 100
    : Infinity;
}
