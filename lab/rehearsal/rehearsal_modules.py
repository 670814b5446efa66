"""Makes the daemon and the loop small enough for two cores, and records which model is played.

`SMALLER` in report.ts lists these changes for the user. Only single games are replaced, so the
team's own code still builds every result, and decides every promotion.
"""

from __future__ import annotations

import itertools
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

from rehearsal_imports import after_import
from rehearsal_jobs import CHECKOUT, GAMES
from rehearsal_notes import checksum, has_noted, note, turn, unpacked_size

GIB = 1 << 30
# The share of games, in tenths, that a model wins against a baseline, and against the champion.
AGAINST_BASELINE, AGAINST_CHAMPION = 9, 7


def override_fields(cls: Any, **values: object) -> None:
    """Gives every new instance of a class of settings these values."""
    create = cls.__init__

    def create_small(self: object, *args: object, **kwargs: object) -> None:
        create(self, *args, **kwargs)
        vars(self).update(values)

    cls.__init__ = create_small


@after_import("psutil")
def large_machine(module: ModuleType) -> None:
    """An export wants 16 GB free, and the daemon gives no work to a host that is 75 % full."""
    real = module.virtual_memory
    sizes = {"total": 128 * GIB, "available": 100 * GIB, "free": 100 * GIB, "used": 28 * GIB}
    vars(module)["virtual_memory"] = lambda: real()._replace(percent=22.0, **sizes)


@after_import("app.coordination.auto_export_daemon")
def export_few_games(module: ModuleType) -> None:
    """The games of one job are enough for an export."""
    override_fields(module.AutoExportConfig, min_games_threshold=GAMES)
    # A second limit applies once a configuration has some samples.
    if getattr(module, "ExportValidationDefaults", None):
        module.ExportValidationDefaults.MIN_GAMES = GAMES


def wanted_now(work_type: str) -> bool:
    """Returns whether this host should ask for a job of this type now."""
    now = turn()
    if not now.get("plays"):
        return work_type == "gauntlet"
    if work_type == "training":
        data = CHECKOUT / "data" / "training" / f"{now['config']}.npz"
        is_new = unpacked_size(data) >= now["dataBytes"] > 0
        return is_new and not has_noted("training")
    return work_type == "selfplay" and now["link"] == "games" and not has_noted("games")


@after_import("scripts.p2p.loops.job_loops")
def one_job_at_a_time(module: ModuleType) -> None:
    """A worker asks only for the job that the round needs, as far as the team's code allows it."""
    create = module.WorkerPullLoop.__init__

    def create_paced(self: Any, *args: object, **kwargs: object) -> None:
        create(self, *args, **kwargs)
        allowed = self._get_allowed_work_types
        # The leader takes an empty list for all types.
        self._get_allowed_work_types = lambda: [*filter(wanted_now, allowed())] or ["nothing"]
        measure = self._get_self_metrics

        def without_waiting_jobs() -> object:
            # The selfplay that the rehearsal keeps waiting would take the slot of the round's job.
            return {**measure(), "selfplay_jobs": 0} if wanted_now("selfplay") else measure()

        self._get_self_metrics = without_waiting_jobs

    module.WorkerPullLoop.__init__ = create_paced


@after_import("scripts.p2p.worker")
def train_on_the_new_file(module: ModuleType) -> None:
    """Makes the stand-in's worker, too, ask for a training only once the new file has arrived."""
    allowed = module.allowed_work_types
    vars(module)["allowed_work_types"] = lambda settings: [
        one for one in allowed(settings) if one != "training" or wanted_now(one)
    ]


def skip_games(module: ModuleType) -> None:
    """Loads each model once, but decides its games without playing them."""
    load, games = module.create_neural_ai, itertools.count()
    loaded: dict[tuple[str, float], str] = {}

    def create_neural_ai(player: int, board: object, model_path: str, **rest: object) -> object:
        version = (str(model_path), Path(model_path).stat().st_mtime)
        if version not in loaded:
            load(player, board, model_path=model_path, **rest)
            loaded[version] = checksum(model_path)
        return SimpleNamespace(model=loaded[version], is_champion="canonical_" in str(model_path))

    def play_single_game(
        candidate_ai: SimpleNamespace,
        opponent_ai: SimpleNamespace | None,
        board_type: object,
        num_players: int = 2,
        candidate_player: int = 1,
        *_: object,
        opponent_ais: dict[int, SimpleNamespace] | None = None,
        **__: object,
    ) -> object:
        opponent = opponent_ai or next(iter((opponent_ais or {}).values()))
        is_same = opponent.model == candidate_ai.model
        lead = 0 if is_same else opponent.is_champion - candidate_ai.is_champion
        share = 5 + lead * (AGAINST_CHAMPION - 5) if opponent.model else AGAINST_BASELINE
        # The outcomes repeat after ten pairs of games, so that both sides get their share.
        won = next(games) // 2 % 10 < share
        return module.GauntletGameResult(
            winner=candidate_player if won else candidate_player % num_players + 1,
            move_count=60,
            victory_reason="ring_elimination",
            candidate_player=candidate_player,
            candidate_won=won,
        )

    baseline = SimpleNamespace(model=None, is_champion=False)
    vars(module).update(
        create_neural_ai=create_neural_ai,
        create_baseline_ai=lambda *_, **__: baseline,
        play_single_game=play_single_game,
    )


@after_import("app.training.game_gauntlet")
def record_what_is_played(module: ModuleType) -> None:
    """Notes the checksum of the file that each evaluation is given."""
    evaluate = module.run_baseline_gauntlet

    def run_baseline_gauntlet(model_path: str, *args: object, **kwargs: object) -> object:
        played = checksum(model_path)
        result = evaluate(model_path, *args, **kwargs)
        if getattr(result, "total_games", 1) > 0:
            note("played", sha256=played, text=str(model_path))
        return result

    vars(module)["run_baseline_gauntlet"] = run_baseline_gauntlet
    if hasattr(module, "play_single_game"):
        skip_games(module)


@after_import("app.coordination.auto_promotion_daemon")
def promote_on_few_games(module: ModuleType) -> None:
    """Overrules the gates that need real games or a history."""
    override_fields(
        module.AutoPromotionConfig,
        quality_gate_enabled=False,
        stability_gate_enabled=False,
        velocity_gate_enabled=False,
        promotion_cooldown_seconds=0.0,
    )
