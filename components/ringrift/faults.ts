/**
 * The known faults of RingRift's own code. The table feeds the manual, `fleet doctor`, the recap and
 * `fleet lab rehearse`. Only faults that lose data or jobs have an edit; which model wins is for the team to decide.
 */

import { CLEAN_UP_PERCENT } from "./cleanUp";

/** The links of a rehearsal at which the team's code fails. */
export type FaultyLink = "clean-up" | "candidate" | "evaluation" | "promotion";

/** How a probe recognises something in a checkout. */
export interface Sign {
  readonly id: string;
  /** The path below `ai-service`. */
  readonly file: string;
  /** An expression that the file matches. JavaScript and Python must read it alike, without flags. */
  readonly sign: string;
}

/** A replacement in a fault's file. Only the rehearsal makes it, in its own copy or as a patch. */
export interface Edit {
  /** The same edit, in words. */
  readonly text: string;
  readonly find: RegExp;
  /** The replacement, as for `String.replace`, so `$&` keeps what was found. */
  readonly put: string;
}

export interface Fault extends Sign {
  readonly link: FaultyLink;
  readonly consequence: string;
  /** @default none: the fault is only diagnosed */
  readonly edit?: Edit;
  /** How often the fault stops a rehearsal's evaluation or promotion. @default never */
  readonly stops?: "always" | "sometimes";
}

/** While workers have this fault, the loop's evaluations must not reach them. */
export const WRONG_FILE = "wrong-file";
/** While the code has this fault, every candidate that arrives may be promoted unplayed. */
export const RATING_SCAN = "rating-scan";

const WORKER = "scripts/p2p/work_executors/gauntlet_executor.py";
const EVALUATOR = "app/coordination/evaluation_daemon.py";
const PROMOTER = "app/coordination/auto_promotion_daemon.py";
const ROUTER = "app/coordination/event_router.py";
const GAUNTLET = "app/training/game_gauntlet.py";
const CONTROLLER = "app/training/promotion_controller.py";

export const FAULTS: readonly Fault[] = [
  {
    id: "clean-up",
    link: "clean-up",
    file: "scripts/disk_monitor.py",
    sign: String.raw`deprecated_dirs = \[(?:[^\]#]|#.*\n)*os\.path\.join\(ringrift_path, ["']data["']\)`,
    consequence: `From ${CLEAN_UP_PERCENT} % disk, the clean-up removes \`data\` below the daemon's path, which is all of \`ai-service/data\`. Only the data guard in our venv prevents that.`,
    edit: {
      text: "In `cleanup_deprecated_data`, delete `data` from the list of old folders.",
      find: /(deprecated_dirs = \[[^\]]*\n) +os\.path\.join\(ringrift_path, "data"\),(?: *#.*)?\n/,
      put: "$1",
    },
  },
  {
    id: "long-jobs",
    link: "candidate",
    file: "scripts/p2p/loops/job_loops.py",
    sign: String.raw`super\(\)\.__init__\((?![^)]*run_timeout)[^)]*"worker_pull"`,
    consequence:
      "A worker never reports a training or an evaluation that takes longer than 300 s. The model is not evaluated, and the claim blocks the next job of its kind for hours.",
    edit: {
      text: "In `WorkerPullLoop`, pass `run_timeout=30000` to the base class. Evaluations may take 28,800 s.",
      find: /( +)name="worker_pull",\n/,
      put: "$&$1run_timeout=30000,\n",
    },
  },
  {
    id: "old-candidate",
    link: "candidate",
    file: "scripts/p2p/work_executors/training_executor.py",
    sign: String.raw`/ model_filename\s+if model_file\.exists\(\):`,
    consequence:
      "A training that is killed at its limit of two or four hours counts as a success if the file of an earlier training exists. This shows once `long-jobs` is mended.",
    edit: {
      text: "After the timeout, accept the model only if this training wrote it. If trainings need longer, raise that limit, and the claims' limits in `unified_queue_populator.py` with it.",
      find: /( +)if (model_file\.exists\(\)):\n/,
      put: "$1import time\n$1if $2 and model_file.stat().st_mtime > time.time() - TRAINING_TIMEOUT_SECONDS:\n",
    },
  },
  {
    id: WRONG_FILE,
    link: "evaluation",
    stops: "always",
    file: WORKER,
    sign: String.raw`no_model_path.*\s+return False\s+(?:#.*\s+)*(?:if not Path\(model_path\)\.exists\(\)|logger\.info)`,
    consequence:
      "A worker evaluates a file of its own, such as the champion, and the candidate gets the result. So the loop's evaluations are not sent to the daemon.",
  },
  {
    id: "same-name",
    link: "evaluation",
    stops: "sometimes",
    file: EVALUATOR,
    sign: String.raw`content = f"\{model_path\}:\{board_type\}:\{num_players\}"\s+return`,
    consequence:
      "The end of a training starts an evaluation only for the first candidate of a configuration, because later ones have the same name.",
  },
  {
    id: "unused-network",
    link: "evaluation",
    file: "app/ai/universal_ai.py",
    sign: String.raw`return encoder\.encode_move\(move\)`,
    consequence:
      "`_encode_move` fails, so in an evaluation without CUDA a heuristic or chance plays in place of the model.",
  },
  {
    id: "replaced-candidate",
    link: "promotion",
    file: EVALUATOR,
    sign: String.raw`\smodel_path = local_model_path\s+(?:#.*\s+)*import os\s`,
    consequence:
      "If the next training ends during an evaluation, its file is promoted with the result of the earlier one.",
  },
  {
    id: "early-stop",
    link: "promotion",
    stops: "sometimes",
    file: WORKER,
    sign: "early_stopping=True",
    consequence:
      "An evaluation stops as soon as its result is clear, but a promotion needs 50 games against each baseline. So the best candidates are rejected.",
  },
  {
    id: "few-games",
    link: "promotion",
    file: WORKER,
    sign: String.raw`games_per_opponent=max\(games // 4, 10\)`,
    consequence:
      "An evaluation plays 52 games against each baseline, but the gates want 70 for three players and 100 for four. They reject every such candidate.",
  },
  {
    id: "shared-events",
    link: "promotion",
    stops: "sometimes",
    file: ROUTER,
    sign: String.raw`process_name="event_router",[^)]*stable=True`,
    consequence:
      "The daemon and the loop read events under one name, so each event reaches only the one that polls first. The loop then misses results of evaluations at random, and does not promote these candidates.",
  },
  {
    id: "no-games",
    link: "promotion",
    stops: "always",
    file: PROMOTER,
    sign: String.raw`opp_games = opp_result\.get\("games_played", 0\) if`,
    consequence:
      "The gates see no games, and reject every candidate. They read `games_played`, while evaluations write `games`.",
  },
  {
    id: "no-gain",
    link: "promotion",
    stops: "always",
    file: PROMOTER,
    sign: String.raw`if \(\s+effective_min_elo > 0\s+and not candidate\.beats_current_best.*\s+and candidate\.elo_improvement`,
    consequence:
      "The gate for the gain in Elo rejects every candidate, because no evaluation reports a gain.",
  },
  {
    id: "no-match",
    link: "promotion",
    file: PROMOTER,
    sign: String.raw`(?:os\.path\.dirname\(){4}__file__\){4},\s+"models"`,
    consequence:
      "The match against the champion is skipped, because the champion is looked for one folder too high.",
  },
  {
    id: "broken-match",
    link: "promotion",
    stops: "sometimes",
    file: GAUNTLET,
    sign: String.raw`MCTSAI\(\s*str\(model_a_path\)`,
    consequence:
      "The match against the champion fails before its first move, and blocks the promotion. `no-match` hides this.",
  },
  {
    id: "lost-match",
    link: "promotion",
    file: PROMOTER,
    sign: String.raw`in candidate\.evaluation_results\.items\(\):\s+games = candidate\.evaluation_games`,
    consequence:
      "The result of a match stays with the configuration, so one lost match blocks later candidates.",
  },
  {
    id: "cached-champion",
    link: "promotion",
    file: "app/ai/unified_loader.py",
    sign: String.raw`cache_key = f"\{path\.resolve\(\)\}:\{self\.device\}"`,
    consequence: "Models are cached by their path, so later matches meet the former champion.",
  },
  {
    id: "wrong-name",
    link: "promotion",
    stops: "always",
    file: PROMOTER,
    sign: String.raw`model_id=f"\{config_key\}_\{model_stem\}"`,
    consequence:
      "A promoted model is written to `canonical_CONFIG_candidate_CONFIG.pth`, which nothing loads.",
  },
  {
    id: "held-lock",
    link: "promotion",
    stops: "sometimes",
    file: CONTROLLER,
    sign: String.raw`def _execute_promotion_locked\((?:(?!\n    def )[\s\S])*?self\._notify_promotion\(decision\)`,
    consequence:
      "A promotion sometimes hangs while it announces the new champion, and keeps its lock. Later candidates of that configuration are then not promoted.",
  },
  {
    id: RATING_SCAN,
    link: "promotion",
    file: PROMOTER,
    sign: String.raw`await self\._fetch_candidates_from_s3\(models_dir\)\s+for candidate_path in`,
    consequence:
      "Every five minutes, a candidate is promoted without gates if its name has a good rating. That rating may be an earlier model's. With the other faults, only this scan promotes.",
  },
];

/** Every probe looks for these signs. They are in no specification, so a change of the table changes no host. */
export const FAULT_SIGNS: readonly Sign[] = FAULTS.map(({ id, file, sign }) => ({
  id,
  file,
  sign,
}));
