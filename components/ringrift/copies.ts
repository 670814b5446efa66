/** Which of RingRift's files are copied, and which are not. docs/operate/transfers.md has the reasons. */

/** The daemon's own exports and conversions. Each has a new name, and queued training reads none of them. */
const EXPORTS = "auto_*";
const CONVERSIONS = "jsonl_auto_*";

/** The rules for `p2p:copies`. */
export const RINGRIFT_COPIES = {
  "promoted-models": {
    from: "leader",
    to: "workers",
    // A model is refused if the checksum beside it is that of its predecessor.
    files: ["models/canonical_*.pth", "models/canonical_*.pth.sha256"],
    exclude: ["*backup*", "*.tmp.*"],
  },
  "training-files": {
    from: "leader",
    to: "trainers",
    files: ["data/training/*.npz"],
    exclude: ["tmp*", "*.tmp.*", "*backup*", EXPORTS, CONVERSIONS],
  },
  games: {
    from: "workers",
    to: "leader",
    files: ["data/selfplay/**/*.db"],
    exclude: ["tmp*", "*.tmp.*", "*backup*"],
    into: "data/games/synced",
  },
} as const;

/** The rule for models/candidate_CONFIG.pth and candidate_CONFIG_ARCHITECTURE.pth. */
export const CANDIDATES = {
  from: "workers",
  to: "leader",
  files: ["models/candidate_*.pth"],
  exclude: [
    "*backup*",
    "*.tmp.*",
    // The trainer adds the date and time for each epoch that improves. Without the 20, `_square19_` would pass for a date.
    "*_20??????_??????.pth",
    // The trainer writes the same weights to the candidate itself.
    "*_averaged.pth",
  ],
  into: "data/candidates",
} as const;

const { "promoted-models": MODELS, "training-files": TRAINING } = RINGRIFT_COPIES;

/**
 * The leader keeps its workers' games here: from `fleet drain --collect`, from the rule `games`, and from the daemon's
 * own sync. A move takes those that no worker has any more.
 */
export const LONE_GAMES = [
  "data/collected/**",
  `${RINGRIFT_COPIES.games.into}/**`,
  "data/selfplay/**",
] as const;

/** What the standby copies from the leader. */
export const STANDBY_FILES = {
  /** Ratings, history and promotions. A leader whose ratings in one of them are gone has lost its data. */
  lasting: [
    "data/unified_elo.db",
    "data/elo_progress.db",
    "data/generation_tracking.db",
    "data/model_registry.db",
    "data/model_registry/registry.db",
  ],
  /** The queue, and the state of the training loop. */
  working: ["data/work_queue.db", "data/coordination/*.db"],
  files: [...MODELS.files, ...TRAINING.files],
  games: ["data/games/canonical_*.db"],
  exclude: [
    "*backup*",
    "*.tmp.*",
    "tmp*",
    ...[EXPORTS, CONVERSIONS].map((name) => `data/training/${name}`),
  ],
} as const;
