/**
 * Turns `p2p:standby` into the rules by which the standby, or a new leader, copies the leader's data. Pure.
 * Example: `hub-2` gives one rule for databases, models and training files every minute, and one
 * for games every hour.
 * Rules: components/features/copies/README.md
 */

import { type FleetPlan } from "../../../hosts/plan/types";
import {
  type Standby,
  type StandbySettings,
  WITHOUT_STANDBY,
} from "../../fleet/settings/features/standby";
import { type FleetSettings } from "../../fleet/settings/fleetSettings";
import { LONE_GAMES, STANDBY_FILES } from "../../ringrift/copies";

const EXCLUDE = [...STANDBY_FILES.exclude, "data/standby/**"];
const ANY_SIZE = 2 ** 40;

/**
 * Returns what payload/copies/copy_rules.py parses. The `_` in the names prevents a clash with `p2p:copies`.
 * @param former the leaders before the last move
 */
export function standbyRules(settings: StandbySettings, former: readonly string[]) {
  const { host, interval, maxDatabase, generations, maxAge, keepDays } = settings;
  const lasting = [...STANDBY_FILES.lasting, ...settings.databases];
  const databases = [...lasting, ...STANDBY_FILES.working];
  const files = [...databases, ...STANDBY_FILES.files, ...settings.files];
  const games = {
    name: "standby_games",
    files: STANDBY_FILES.games as readonly string[],
    exclude: EXCLUDE,
    // Each change costs the leader a snapshot of many gigabytes.
    interval: Math.min(86_400, 60 * interval),
    maxDatabase: ANY_SIZE,
  };
  return {
    host,
    databases,
    lasting,
    generations,
    maxAge,
    keepDays,
    former,
    rule: { name: "standby_data", files, exclude: EXCLUDE, interval, maxDatabase },
    games: settings.games ? games : null,
  };
}

/** Returns the rules of a leader that a person has chosen. It takes all data along, whatever a standby keeps. */
export function successorRules(
  settings: StandbySettings | null,
  former: readonly string[],
): StandbyRules {
  const { games, ...rules } = standbyRules(
    { ...(settings ?? WITHOUT_STANDBY), games: true, maxDatabase: ANY_SIZE },
    former,
  );
  return {
    ...rules,
    games: games && { ...games, files: [...games.files, ...LONE_GAMES] },
    loneGames: LONE_GAMES,
  };
}

/**
 * Returns the rules of the leader or the standby, and undefined for any other host. A former leader keeps them, because
 * it goes on leading if the move is held.
 */
export function dataRulesOf(
  name: string,
  standby: Standby | null,
  former: readonly string[],
  config: Pick<FleetSettings, "standby" | "failover">,
  plan: Pick<FleetPlan, "coordinator" | "failover">,
): StandbyRules | undefined {
  const [leads, isStandby] = [name === plan.coordinator, name === standby?.host];
  const mayLead = leads || former.includes(name);
  if (!mayLead && !isStandby) return undefined;
  // The leader's rules do not name a chosen standby, or each change would outdate the folder of a Mac.
  const host = standby && (isStandby || !standby.isChosen) ? standby.host : null;
  const settings = config.standby && { ...config.standby, host };
  // A failover must not wait for more than the standby keeps.
  const rules =
    settings && (!leads || plan.failover)
      ? standbyRules(settings, former)
      : successorRules(settings, former);
  if (!standby?.isChosen) return rules;
  return {
    ...rules,
    ...(isStandby && { isChosen: true }),
    ...(mayLead && config.failover && { hasFailover: true }),
  };
}

export type StandbyRules = ReturnType<typeof standbyRules> & {
  /** These patterns of `games` come last in a move, and never hold it. No standby keeps them. */
  readonly loneGames?: readonly string[];
  /** This host is the standby by a run's choice, so it keeps games only where they cost it no jobs. */
  readonly isChosen?: true;
  /** A chosen standby may replace this leader without a person. */
  readonly hasFailover?: true;
};
