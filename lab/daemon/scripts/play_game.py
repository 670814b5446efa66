"""Stand-in for selfplay: plays one random game of Nim. Usage: play_game.py FOLDER SECONDS."""

from __future__ import annotations

import json
import random
import socket
import sqlite3
import sys
import time
from contextlib import closing
from pathlib import Path

STONES = 21
SCHEMA = """
PRAGMA journal_mode = WAL;
CREATE TABLE IF NOT EXISTS games (host TEXT, moves TEXT, winner INTEGER);
"""


def main(folder: Path, seconds: float) -> None:
    """Adds the game to games.db and games.jsonl. Whoever takes the last stone wins."""
    time.sleep(seconds)
    moves: list[int] = []
    while sum(moves) < STONES:
        moves.append(random.randint(1, min(3, STONES - sum(moves))))
    winner = 2 - len(moves) % 2
    folder.mkdir(parents=True, exist_ok=True)
    with closing(sqlite3.connect(folder / "games.db")) as database, database:
        database.executescript(SCHEMA)
        game = (socket.gethostname(), json.dumps(moves), winner)
        database.execute("INSERT INTO games VALUES (?, ?, ?)", game)
    with (folder / "games.jsonl").open("a", encoding="utf-8") as stream:
        print(json.dumps({"moves": moves, "winner": winner}), file=stream)


if __name__ == "__main__":
    main(Path(sys.argv[1]), float(sys.argv[2]))
