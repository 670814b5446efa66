/**
 * Turns `p2p:standby` into the rules by which the standby copies the leader's data. Pure.
 * Example: `{host: hub-2, games: true}` gives one rule for databases, models and training files every minute, and one
 * for games every hour.
 * Rules: components/features/copies/README.md
 */

import { type StandbySettings } from "../../fleet/settings/features/standby";
import { STANDBY_FILES } from "../../ringrift/copies";

const EXCLUDE = [...STANDBY_FILES.exclude, "data/standby/**"];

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
    files: STANDBY_FILES.games,
    exclude: EXCLUDE,
    // Each change costs the leader a snapshot of many gigabytes.
    interval: Math.min(86_400, 60 * interval),
    maxDatabase: 2 ** 40,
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

export type StandbyRules = ReturnType<typeof standbyRules>;
