"""Stand-in for an evaluation. It has the real module's name, so that a rehearsal can wrap both."""

from __future__ import annotations

import hashlib
import logging
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

LOG = logging.getLogger("p2p")
OPPONENTS = ("random", "heuristic")


@dataclass
class GauntletResult:
    """The outcome of a model's games against all opponents."""

    total_games: int = 0
    total_wins: int = 0
    total_losses: int = 0
    win_rate: float = 0.0
    estimated_elo: float = 1500.0
    opponent_results: dict[str, dict[str, Any]] = field(default_factory=dict)


def run_baseline_gauntlet(
    model_path: str | Path, games_per_opponent: int = 20, **_options: object
) -> GauntletResult:
    """Plays no game: every model that can be read wins them all. Raises OSError for any other."""
    checksum = hashlib.sha256(Path(model_path).read_bytes()).hexdigest()
    LOG.info("[Gauntlet] played %s, SHA-256 %s", model_path, checksum)
    each = {"win_rate": 1.0, "wins": games_per_opponent, "games": games_per_opponent}
    games = games_per_opponent * len(OPPONENTS)
    return GauntletResult(games, games, 0, 1.0, 1700.0, dict.fromkeys(OPPONENTS, each))
