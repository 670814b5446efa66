"""The real daemon ends what it takes for forgotten jobs, at its start and then each minute."""

from __future__ import annotations

import asyncio
import logging
import os
import time
from contextlib import suppress
from pathlib import Path

import psutil

from scripts.p2p import knobs
from scripts.p2p.processes import in_thread
from scripts.p2p.settings import AI_SERVICE

LOG = logging.getLogger("p2p")
JOB_WORDS = ("selfplay", "train", "gauntlet", "export_replay", "gpu_parallel_games")
FATAL_WORDS = ("selfplay", "gumbel", "run_self_play")
JOB_PROGRAMS = ("play_game.py", "train_model.py")
LAB_HOST_MARK = Path("/etc/fleet-lab-host")


def within_reach(process: psutil.Process) -> bool:
    """Outside the lab, the stand-in signals only processes that run in its own folder."""
    return LAB_HOST_MARK.exists() or Path(process.cwd()) == AI_SERVICE


def looks_like_orphan(parent: int, command: str) -> bool:
    """Returns true for a service of systemd too, because its parent is process 1."""
    text = command.lower()
    return parent == 1 and "python" in text and any(word in text for word in JOB_WORDS)


def reap_orphans() -> None:
    """Sends SIGTERM to each of them."""
    for process in psutil.process_iter():
        with suppress(psutil.Error):
            command = " ".join(process.cmdline())
            is_orphan = process.pid != os.getpid() and looks_like_orphan(process.ppid(), command)
            if is_orphan and within_reach(process):
                process.terminate()
                LOG.info("[OrphanReaper] ended process %d: %s", process.pid, command)


def kill_by_name() -> None:
    """Kills each old process with a fatal word, except its own jobs. That may be the daemon."""
    for process in psutil.process_iter():
        with suppress(psutil.Error):
            command = " ".join(process.cmdline())
            if not any(word in command for word in FATAL_WORDS):
                continue
            is_job = process.ppid() == os.getpid() and any(one in command for one in JOB_PROGRAMS)
            is_old = time.time() - process.create_time() > knobs.seconds("KILL_AGE_SECONDS")
            if is_old and not is_job and within_reach(process):
                LOG.info("[OrphanDetection] killing process %d: %s", process.pid, command)
                process.kill()


async def run_kills() -> None:
    """Looks for such processes for as long as the daemon runs."""
    while True:
        await asyncio.sleep(knobs.seconds("KILL_SECONDS"))
        await in_thread(kill_by_name)
