"""At its start the real daemon ends what it takes for the jobs of an earlier daemon."""

from __future__ import annotations

import logging
import os
from contextlib import suppress
from pathlib import Path

import psutil

from scripts.p2p.settings import AI_SERVICE

LOG = logging.getLogger("p2p")
JOB_WORDS = ("selfplay", "train", "gauntlet", "export_replay", "gpu_parallel_games")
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
