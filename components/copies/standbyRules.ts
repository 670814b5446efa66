/** What the standby copies, in the form that the copier reads. Pure. */

import { type StandbySettings } from "../fleet/settings/features/standby";
import { RINGRIFT_COPIES } from "../ringrift/copies";

/** Ratings and history. They do not shrink in use, so a leader that has lost them can be told. */
const LASTING = ["unified_elo", "elo_progress", "generation_tracking", "model_registry"].map(
  (name) => `data/${name}.db`,
);
/** The queue, and the state of the training loop. */
const WORKING = ["data/work_queue.db", "data/coordination/*.db"];
const { "promoted-models": MODELS, "training-files": TRAINING } = RINGRIFT_COPIES;
const EXCLUDE = ["*backup*", "*.tmp.*", "tmp*", "data/training/auto_*", "data/standby/**"];

/**
 * payload/copies/copy_rules.py reads it. No rule of `p2p:copies` can have a name with `_`.
 * @param former the leaders before the last move
 */
export function standbyRules(settings: StandbySettings, former: readonly string[]) {
  const { host, interval, maxDatabase, generations, maxAge } = settings;
  const lasting = [...LASTING, ...settings.databases];
  const databases = [...lasting, ...WORKING];
  const files = [...databases, ...MODELS.files, ...TRAINING.files, ...settings.files];
  const games = {
    name: "standby_games",
    files: ["data/games/canonical_*.db"],
    exclude: EXCLUDE,
    // Each change costs the leader a snapshot of many gigabytes.
    interval: Math.min(86_400, 60 * interval),
    maxDatabase: 2 ** 40,
  };
  return {
    ...{ host, databases, lasting, generations, maxAge, former },
    rule: { name: "standby_data", files, exclude: EXCLUDE, interval, maxDatabase },
    games: settings.games ? games : null,
  };
}

export type StandbyRules = ReturnType<typeof standbyRules>;
