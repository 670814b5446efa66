"""Stand-in for selfplay: plays one random game of Nim. Usage: play_game.py OUTPUT SECONDS."""

from __future__ import annotations

import json
import random
import sys
import time
from pathlib import Path

STONES = 21


def main(output: Path, seconds: float) -> None:
    """Appends the game to a JSON Lines file. Whoever takes the last stone wins."""
    time.sleep(seconds)
    moves: list[int] = []
    while sum(moves) < STONES:
        moves.append(random.randint(1, min(3, STONES - sum(moves))))
    output.parent.mkdir(parents=True, exist_ok=True)
    with output.open("a", encoding="utf-8") as stream:
        print(json.dumps({"moves": moves, "winner": 2 - len(moves) % 2}), file=stream)


if __name__ == "__main__":
    main(Path(sys.argv[1]), float(sys.argv[2]))
