"""Makes the programs that the daemon and the loop start small, and lets each wait for its turn.

`SMALLER` in report.ts lists these changes for the user.
"""

from __future__ import annotations

import atexit
import fcntl
import itertools
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from types import ModuleType

from rehearsal_imports import after_import
from rehearsal_notes import FOLDER, checksum, has_noted, note, turn, unpacked_size, wait_for

CHECKOUT = Path(__file__).resolve().parent
GAMES = 8
BATCHES = 2
PLAYER = "run_self_play_soak.py"
SELFPLAY = re.compile(r"self_?play")
# Set for the children of a job, which must run as they are.
INSIDE_JOB = "REHEARSAL_JOB"


def option(*names: str) -> str | None:
    """Returns the value of the first of these options that the command has."""
    return next((sys.argv[sys.argv.index(one) + 1] for one in names if one in sys.argv[:-1]), None)


def set_option(name: str, value: str) -> None:
    """Replaces or adds an option of the command."""
    if name in sys.argv:
        sys.argv[sys.argv.index(name) + 1] = value
    else:
        sys.argv += [name, value]


def play_few_games() -> None:
    """Lets one job of a round play random games with the team's own player. The others wait."""
    database = option("--output-db", "--db", "--record-db")
    lock = (FOLDER / "selfplay.lock").open("a")
    while database is None or not turn().get("plays"):
        time.sleep(5)
    fcntl.flock(lock, fcntl.LOCK_EX)
    while turn().get("link") != "games" or has_noted("games"):
        time.sleep(2)
    config = turn()["config"]
    # The loop reads the board and the players from any part of the path.
    file = Path(re.sub(r"(square|hex)[a-z]*\d*_\dp", config, database))
    file.parent.mkdir(parents=True, exist_ok=True)
    board, _, players = config.rpartition("_")
    command = [sys.executable, f"scripts/{PLAYER}", "--engine-mode", "random-only"]
    command += ["--num-games", str(GAMES), "--seed", str(int(time.time()))]
    command += ["--board-type", board, "--num-players", players.rstrip("p")]
    command += ["--record-db", str(file), "--log-jsonl", str(file.with_name("games.jsonl"))]
    done = subprocess.run(command, cwd=CHECKOUT, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        note("failure", link="games", text=done.stderr.strip().rpartition("\n")[2])
    note("games")
    os._exit(done.returncode)


def export_in_turn() -> None:
    """Holds an export until there are new games. The loop would otherwise export without pause."""
    if not (option("--output") or "").endswith(f"/{turn().get('config')}.npz"):
        os._exit(1)
    wait_for("export")


def watch_training(data: str, model: str) -> None:
    """Notes which model a training makes from which file, and makes it last as long as asked."""
    began = time.time()
    source = {"data": checksum(data), "dataBytes": unpacked_size(data)}
    note("training", **source)
    time.sleep(turn().get("trainingSeconds", 0))

    @atexit.register
    def note_model() -> None:
        if Path(model).exists() and Path(model).stat().st_mtime > began:
            note("trained", sha256=checksum(model), seconds=round(time.time() - began), **source)

    # The real trainer ends with os._exit, which runs no exit handlers.
    end = os._exit

    def note_and_end(code: int) -> None:
        note_model()
        end(code)

    vars(os)["_exit"] = note_and_end


def train_little() -> None:
    """Cuts a real training down to a few small batches."""
    set_option("--epochs", "1")
    set_option("--batch-size", "16")

    @after_import("torch.utils.data.dataloader")
    def few_batches(module: ModuleType) -> None:
        every = module.DataLoader.__iter__
        module.DataLoader.__iter__ = lambda self: itertools.islice(every(self), BATCHES)

    data, model = option("--data-path"), option("--save-path")
    if data and model:
        watch_training(data, model)


def adjust_program() -> None:
    """Changes the program that this Python process is about to run, if it is a job.

    train_model.py and play_game.py are the stand-in's.
    """
    words: list[str] = getattr(sys, "orig_argv", [])
    program = words[words.index("-m") + 1] if sys.argv[:1] == ["-m"] else Path(sys.argv[0]).name
    if INSIDE_JOB in os.environ or program in ("p2p_orchestrator.py", "master_loop.py"):
        return
    if program == "app.training.train":
        os.environ[INSIDE_JOB] = "1"
        train_little()
    elif program == "train_model.py":
        watch_training(sys.argv[1], sys.argv[2])
    elif program == "play_game.py":
        if turn().get("link") != "games" or has_noted("games"):
            os._exit(0)
        note("games")
    elif program == "export_replay_dataset.py":
        os.environ[INSIDE_JOB] = "1"
        export_in_turn()
    elif SELFPLAY.search(program):
        os.environ[INSIDE_JOB] = "1"
        play_few_games()
    elif program == "-c" and "create_initial_state" in " ".join(words):
        # This is a match of a tournament.
        time.sleep(60)
        os._exit(1)
    elif CHECKOUT / "scripts" in Path(sys.argv[0]).resolve().parents:
        os.nice(19)
