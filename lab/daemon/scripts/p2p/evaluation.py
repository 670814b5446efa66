"""The evaluation of a candidate, and the ratings that the leader keeps of it."""

from __future__ import annotations

import hashlib
import sqlite3
import time
from contextlib import closing
from pathlib import Path
from typing import Any

from scripts.p2p.settings import AI_SERVICE

RATINGS = AI_SERVICE / "data" / "unified_elo.db"
# The real table has no checksum, so the real loop cannot tell which file earned a rating.
SCHEMA = """
CREATE TABLE IF NOT EXISTS elo_ratings (
    participant_id TEXT, board_type TEXT, num_players INTEGER, rating REAL, games_played INTEGER,
    last_update REAL, model_sha256 TEXT, PRIMARY KEY (participant_id, board_type, num_players)
)
"""


def config_key(config: dict[str, Any]) -> str:
    """Returns the name of a board and player count, such as `square8_2p`."""
    return f"{config.get('board_type', 'square8')}_{config.get('num_players', 2)}p"


def board_and_players(key: str) -> dict[str, Any]:
    """Returns the keys of a job's config for a name such as `square8_2p`."""
    board, _, players = key.rpartition("_")
    return {"board_type": board, "num_players": int(players.rstrip("p"))}


def checksum(file: Path) -> str:
    """Returns a file's SHA-256."""
    return hashlib.sha256(file.read_bytes()).hexdigest()


def play(model: Path, config: dict[str, Any]) -> dict[str, Any]:
    """Evaluates a file, and returns a result with the real worker's keys. Raises OSError."""
    # The real worker also imports it only now.
    from app.training.game_gauntlet import run_baseline_gauntlet

    kind = board_and_players(config_key(config))
    games = max(config.get("games", 100) // 4, 10)
    outcome = run_baseline_gauntlet(model_path=str(model), games_per_opponent=games, **kind)
    rates = {name: one["win_rate"] for name, one in outcome.opponent_results.items()}
    return {
        **kind,
        "config_key": config_key(config),
        "model_path": str(model),
        **dict.fromkeys(("success", "passed"), outcome.total_games > 0),
        **dict.fromkeys(("games_played", "total_games"), outcome.total_games),
        **dict.fromkeys(("estimated_elo", "elo"), outcome.estimated_elo),
        "win_rates": rates,
        "opponent_results": outcome.opponent_results,
        **{f"vs_{name}_rate": rate for name, rate in rates.items()},
    }


def record_rating(config: dict[str, Any], result: dict[str, Any]) -> None:
    """Credits the file that the job names, unless the result says which bytes were played."""
    named = AI_SERVICE / config.get("candidate_model", "")
    if not result.get("games_played") or not named.is_file():
        return
    kind = board_and_players(config_key(config)).values()
    played = result.get("model_sha256") or checksum(named)
    row = (named.stem, *kind, result.get("elo"), result["games_played"], time.time(), played)
    RATINGS.parent.mkdir(parents=True, exist_ok=True)
    with closing(sqlite3.connect(RATINGS)) as database, database:
        database.execute(SCHEMA)
        database.execute("INSERT OR REPLACE INTO elo_ratings VALUES (?, ?, ?, ?, ?, ?, ?)", row)


def is_rated(sha256: str) -> bool:
    """Returns whether the model with this checksum has a rating. It creates no file or table."""
    if not RATINGS.exists():
        return False
    with closing(sqlite3.connect(RATINGS)) as database:
        if not database.execute("PRAGMA table_info(elo_ratings)").fetchall():
            return False
        query = "SELECT 1 FROM elo_ratings WHERE model_sha256 = ?"
        return bool(database.execute(query, [sha256]).fetchall())
