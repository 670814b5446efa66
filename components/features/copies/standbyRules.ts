/**
 * Turns `p2p:standby` into the rules by which the standby, or a new leader, copies the leader's data. Pure.
 * Example: `hub-2` gives one rule for databases, models and training files every minute, and one
 * for games every hour.
 * Rules: components/features/copies/README.md
 */

import { type StandbySettings, WITHOUT_STANDBY } from "../../fleet/settings/features/standby";
import { STANDBY_FILES } from "../../ringrift/copies";

const EXCLUDE = [...STANDBY_FILES.exclude, "data/standby/**"];
const ANY_SIZE = 2 ** 40;

type Settings = StandbySettings | typeof WITHOUT_STANDBY;

/**
 * Returns what payload/copies/copy_rules.py parses. The `_` in the names prevents a clash with `p2p:copies`.
 * @param former the leaders before the last move
 */
export function standbyRules(settings: Settings, former: readonly string[]) {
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
  return standbyRules(
    { ...(settings ?? WITHOUT_STANDBY), games: true, maxDatabase: ANY_SIZE },
    former,
  );
}

export type StandbyRules = ReturnType<typeof standbyRules>;
