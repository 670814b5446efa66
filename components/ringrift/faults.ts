/**
 * The faults of RingRift's own code that break the round, each with its edit. The table feeds the manual, `fleet doctor`,
 * the recap and `fleet lab rehearse`. Nothing is ever patched on a real host.
 */

/** The links of the round at which the team's code fails. */
export type FaultyLink = "candidate" | "evaluation" | "promotion";

/** A replacement in a fault's file. Only the rehearsal makes it, in its own copy or as a patch. */
export interface Change {
  readonly find: RegExp;
  /** The replacement, as for `String.replace`, so `$&` keeps what was found. */
  readonly put: string;
}

export interface Fault {
  readonly id: string;
  readonly link: FaultyLink;
  /** The path below `ai-service`. */
  readonly file: string;
  /** The file has the fault if this expression matches. JavaScript and Python must read it alike, without flags. */
  readonly sign: string;
  readonly consequence: string;
  readonly edit: string;
  readonly changes: readonly Change[];
}

/** While workers have this fault, the loop's evaluations must not reach them. */
export const WRONG_FILE = "wrong-file";

const WORKER = "scripts/p2p/work_executors/gauntlet_executor.py";
const EVALUATOR = "app/coordination/evaluation_daemon.py";
const PROMOTER = "app/coordination/auto_promotion_daemon.py";

const FETCH_FROM_LEADER = `    # Play the leader's file. A file of the same name on this worker may be another model.
    from app.config.cluster_config import load_cluster_config
    cluster = load_cluster_config()
    leader = cluster.hosts_raw.get(cluster._raw_config.get("preferred_leader"), {})
    login = f"{leader.get('ssh_user')}@{leader.get('tailscale_ip') or leader.get('ssh_host')}"
    source = f"{login}:{Path(leader.get('ringrift_path', '')) / model_path}"
    Path("models").mkdir(exist_ok=True)
    for earlier in Path("models").glob("gauntlet_job_*"):
        earlier.unlink()
    model_path = f"models/gauntlet_job_{work_id}_{Path(model_path).name}"
    fetch = await asyncio.create_subprocess_exec("rsync", "-az", "--timeout=120", source, model_path)
    if await fetch.wait() != 0:
        work_item["error"] = f"model_not_found:{source}"
        return False
`;

const MATCH = `    board = BoardType(getattr(board_type, "value", board_type))
    wins = losses = draws = 0
    for index in range(num_games):
        # The models take turns in holding a single seat, so equal models win half of the games.
        a_is_alone = index % 2 == 0
        alone, rest = (model_a_path, model_b_path) if a_is_alone else (model_b_path, model_a_path)
        seat = index // 2 % num_players + 1
        others = {
            player: create_neural_ai(
                player, board, alone if player == seat else rest, game_seed=index, num_players=num_players
            )
            for player in range(1, num_players + 1)
        }
        game = play_single_game(
            others.pop(seat), None, board, num_players, seat,
            get_theoretical_max_moves(board, num_players), opponent_ais=others,
        )
        if game.winner is None:
            draws += 1
        elif game.candidate_won == a_is_alone:
            wins += 1
        else:
            losses += 1

`;

const KEEP_CANDIDATE = `
        # The next training replaces a candidate, so a copy of it is evaluated and promoted.
        if Path(model_path).name.startswith("candidate_"):
            import shutil
            store = Path("models/evaluated")
            for old in store.glob("*"):
                if old.stat().st_mtime < time.time() - 2 * 86400:
                    shutil.rmtree(old, ignore_errors=True)
            content = Path(model_path).read_bytes()
            kept = store / hashlib.sha256(content).hexdigest()[:16] / Path(model_path).name
            if kept.exists():
                # This very file has been evaluated already.
                for one in [request.get("_persistent_request_id"), *request.get("_sibling_request_ids", [])]:
                    if one:
                        self._persistent_queue.complete(one, elo=0.0)
                return
            kept.parent.mkdir(parents=True, exist_ok=True)
            kept.write_bytes(content)
            model_path = str(kept)
`;

export const FAULTS: readonly Fault[] = [
  {
    id: "long-jobs",
    link: "candidate",
    file: "scripts/p2p/loops/job_loops.py",
    sign: String.raw`super\(\)\.__init__\((?![^)]*run_timeout)[^)]*"worker_pull"`,
    consequence:
      "A worker never reports a training or an evaluation that takes longer than 300 s. The model is not evaluated, and the claim blocks the next job of its kind for hours.",
    edit: "In `WorkerPullLoop`, pass `run_timeout=30000` to the base class. Evaluations may take 28,800 s.",
    changes: [{ find: /( +)name="worker_pull",\n/, put: "$&$1run_timeout=30000,\n" }],
  },
  {
    id: "old-candidate",
    link: "candidate",
    file: "scripts/p2p/work_executors/training_executor.py",
    sign: String.raw`/ model_filename\s+if model_file\.exists\(\):`,
    consequence:
      "A training that is killed at its limit of two or four hours counts as a success if the file of an earlier training exists. This shows once `long-jobs` is mended.",
    edit: "After the timeout, accept the model only if this training wrote it. If trainings need longer, raise that limit, and the claims' limits in `unified_queue_populator.py` with it.",
    changes: [
      {
        find: /( +)if (model_file\.exists\(\)):\n/,
        put: "$1import time\n$1if $2 and model_file.stat().st_mtime > time.time() - TRAINING_TIMEOUT_SECONDS:\n",
      },
    ],
  },
  {
    id: WRONG_FILE,
    link: "evaluation",
    file: WORKER,
    sign: String.raw`no_model_path.*\s+return False\s+(?:#.*\s+)*(?:if not Path\(model_path\)\.exists\(\)|logger\.info)`,
    consequence:
      "A worker evaluates a file of its own, such as the champion, and the candidate gets the result. So the loop's evaluations are not sent to the daemon.",
    edit: "Always fetch the named file from the leader, into a file of that job. Deleting the fallback is not enough, because a former trainer has its own file at that path.",
    changes: [
      {
        find: /(?: {4}#.*\n)* {4}if not Path\(model_path\)\.exists\(\):\n(?: {8}.*\n)+/,
        put: FETCH_FROM_LEADER,
      },
    ],
  },
  {
    id: "same-name",
    link: "evaluation",
    file: EVALUATOR,
    sign: String.raw`content = f"\{model_path\}:\{board_type\}:\{num_players\}"\s+return`,
    consequence:
      "The end of a training starts an evaluation only for the first candidate of a configuration, because later ones have the same name.",
    edit: "In `_compute_event_hash`, add the file's time to what is hashed.",
    changes: [
      {
        find: /( +)content = f"\{model_path\}.*\n/,
        put: '$&$1if os.path.exists(model_path):\n$1    content += f":{os.path.getmtime(model_path)}"\n',
      },
    ],
  },
  {
    id: "replaced-candidate",
    link: "promotion",
    file: EVALUATOR,
    sign: String.raw`\smodel_path = local_model_path\s+(?:#.*\s+)*import os\s`,
    consequence:
      "If the next training ends during an evaluation, its file is promoted with the result of the earlier one.",
    edit: "In `_run_evaluation`, copy the candidate to a folder that is named by its checksum, and evaluate that copy, once. Delete old copies.",
    changes: [{ find: /\n {8}model_path = local_model_path\n/, put: `$&${KEEP_CANDIDATE}` }],
  },
  {
    id: "early-stop",
    link: "promotion",
    file: WORKER,
    sign: "early_stopping=True",
    consequence:
      "An evaluation stops as soon as its result is clear, but a promotion needs 50 games against each baseline. So the best candidates are rejected.",
    edit: "Pass `early_stopping=False`.",
    changes: [{ find: /(early_stopping=)True/, put: "$1False" }],
  },
  {
    id: "shared-events",
    link: "promotion",
    file: "app/coordination/event_router.py",
    sign: String.raw`process_name="event_router",[^)]*stable=True`,
    consequence:
      "The daemon and the loop read events under one name, so each event reaches only the one that polls first. The loop then misses results of evaluations at random, and does not promote these candidates.",
    edit: "Give the loop's `CrossProcessEventPoller` a `process_name` of its own. At its next start, the loop reads the stored events once more.",
    changes: [
      {
        find: /( +)(self\._cp_poller = CrossProcessEventPoller\(\s+process_name=)"event_router"/,
        put: '$1import sys\n$1$2"loop_router" if sys.argv[0].endswith("master_loop.py") else "event_router"',
      },
    ],
  },
  {
    id: "no-games",
    link: "promotion",
    file: PROMOTER,
    sign: String.raw`opp_games = opp_result\.get\("games_played", 0\) if`,
    consequence:
      "The gates see no games, and reject every candidate. They read `games_played`, while evaluations write `games`.",
    edit: "In `_process_evaluation`, also read `games`. Mend `no-match` and `wrong-name` with it, or weaker models replace champions.",
    changes: [
      {
        find: /(opp_games = opp_result\.get\("games_played", )0/,
        put: '$1opp_result.get("games", 0)',
      },
    ],
  },
  {
    id: "no-gain",
    link: "promotion",
    file: PROMOTER,
    sign: String.raw`if \(\s+effective_min_elo > 0\s+and not candidate\.beats_current_best.*\s+and candidate\.elo_improvement`,
    consequence:
      "The gate for the gain in Elo rejects every candidate, because no evaluation reports a gain.",
    edit: "In `_check_promotion`, skip this gate while the match against the champion is enabled.",
    changes: [
      {
        find: /( +)effective_min_elo > 0\n/,
        put: "$&$1and not self.config.head_to_head_enabled\n",
      },
    ],
  },
  {
    id: "no-match",
    link: "promotion",
    file: PROMOTER,
    sign: String.raw`(?:os\.path\.dirname\(){4}__file__\){4},\s+"models"`,
    consequence:
      "The match against the champion is skipped, because the champion is looked for one folder too high.",
    edit: "In `_check_head_to_head_gate`, remove one `dirname`. Also drop the stored result of the last match, or one lost match rejects all later candidates.",
    changes: [
      { find: /os\.path\.dirname\(((?:os\.path\.dirname\(){3}__file__\){3})\)/, put: "$1" },
      {
        find: /( +)cached_result = .*"CANONICAL".*\n/,
        put: '$1candidate.evaluation_results.pop("CANONICAL", None)\n$&',
      },
    ],
  },
  {
    id: "broken-match",
    link: "promotion",
    file: "app/training/game_gauntlet.py",
    sign: String.raw`MCTSAI\(\s*str\(model_a_path\)`,
    consequence:
      "The match against the champion fails before its first move, and blocks the promotion. This shows once `no-match` is mended.",
    edit: "In `run_model_vs_model`, play with `create_neural_ai` and `play_single_game`, as evaluations do.",
    changes: [
      {
        find: /(def run_model_vs_model\([^]*?_ensure_game_modules\(\)\n\n)[^]*?(?= {4}total_games = wins)/,
        put: `$1${MATCH}`,
      },
    ],
  },
  {
    id: "wrong-name",
    link: "promotion",
    file: PROMOTER,
    sign: String.raw`model_id=f"\{config_key\}_\{model_stem\}"`,
    consequence:
      "A promoted model is written to `canonical_CONFIG_candidate_CONFIG.pth`, which nothing loads.",
    edit: "In `_promote_model`, pass `model_id=config_key`.",
    changes: [{ find: /(model_id=)f"\{config_key\}_\{model_stem\}"/, put: "$1config_key" }],
  },
  {
    id: "held-lock",
    link: "promotion",
    file: "app/training/promotion_controller.py",
    sign: String.raw`def _execute_promotion_locked\((?:(?!\n    def )[\s\S])*?self\._notify_promotion\(decision\)`,
    consequence:
      "A promotion sometimes hangs while it announces the new champion, and keeps its lock. Later candidates of that configuration are then not promoted.",
    edit: "In `_execute_promotion_locked`, run `_notify_promotion` in a daemon thread, and wait at most 30 s for it.",
    changes: [
      {
        find: /( +)self\._notify_promotion\(decision\)\n/,
        put: "$1from threading import Thread\n$1notifier = Thread(target=self._notify_promotion, args=(decision,), daemon=True)\n$1notifier.start()\n$1notifier.join(30)\n",
      },
    ],
  },
  {
    id: "rating-scan",
    link: "promotion",
    file: PROMOTER,
    sign: String.raw`await self\._fetch_candidates_from_s3\(models_dir\)\s+for candidate_path in`,
    consequence:
      "Every five minutes, a candidate is promoted without gates if its name has a good rating. That rating may be an earlier model's.",
    edit: "In `_scan_candidates_for_elo_promotion`, return after the download from S3. Do this last: until the other faults of the promotion are mended, only this scan promotes.",
    changes: [
      {
        find: /( +)await self\._fetch_candidates_from_s3\(models_dir\)\n/,
        put: "$&$1return  # A rating belongs to a name, so it says nothing about this file.\n",
      },
    ],
  },
];
