"""
Lets a test choose which job a worker claims, and when it ends. Both daemons run their own code up
to the job's program or function, which then only waits.
"""

import os
import sys
import time
from pathlib import Path

from rehearsal_imports import after_import

DATA = Path(__file__).resolve().parent / "data"


def wanted():
    """Is never empty: the real leader takes that for all types, and the stand-in stops asking."""
    return [one.suffix[1:] for one in DATA.glob("wanted.*")] or ["nothing"]


def hold():
    for one in DATA.glob("wanted.*"):
        one.unlink()
    (DATA / "running").touch()
    while (DATA / "running").exists():
        time.sleep(1)


@after_import("scripts.p2p.loops.job_loops")
def limit_real_claims(module):
    create = module.WorkerPullLoop.__init__

    def create_limited(self, *args, **kwargs):
        create(self, *args, **kwargs)
        self._get_allowed_work_types = wanted

    module.WorkerPullLoop.__init__ = create_limited


@after_import("scripts.p2p.orchestrators.process_spawner_orchestrator")
def refuse_unasked_jobs(module):
    """After some minutes, the real daemon starts selfplay by itself, and counts it for a while."""

    async def start_nothing(*_, **__):
        return None

    module.ProcessSpawnerOrchestrator.start_local_job = start_nothing


@after_import("scripts.p2p.worker")
def limit_stand_in_claims(module):
    module.allowed_work_types = lambda _: wanted()


@after_import("app.training.game_gauntlet")
def hold_evaluation(module):
    def run_baseline_gauntlet(*_, **__):
        hold()
        return module.GauntletResult(total_games=10)

    module.run_baseline_gauntlet = run_baseline_gauntlet


def train(model):
    """Has a worker process, as a data loader does."""
    if os.fork() == 0:
        hold()
    else:
        os.wait()
        Path(model).write_bytes(os.urandom(1 << 20))
    os._exit(0)


words = getattr(sys, "orig_argv", [])
program = words[words.index("-m") + 1] if sys.argv[:1] == ["-m"] else Path(sys.argv[0]).name
if program == "app.training.train":
    train(words[words.index("--save-path") + 1])
elif program == "train_model.py":
    train(sys.argv[2])
elif any(word in program for word in ("selfplay", "self_play", "play_game")):
    os._exit(0)
