"""On a disk that is filling up, the daemon starts its clean-up as a new process."""

from __future__ import annotations

import asyncio
import logging
import shutil
import sys
from contextlib import suppress

from scripts.p2p import knobs
from scripts.p2p.processes import run_command
from scripts.p2p.settings import AI_SERVICE, Settings

LOG = logging.getLogger("p2p")
# The script is started from the first figure on, and deletes from the second.
START_PERCENT, DELETE_PERCENT = 60, 88


async def run_clean_up(settings: Settings) -> None:
    """Runs the script with the daemon's own interpreter and path."""
    command = [sys.executable, str(AI_SERVICE / "scripts" / "disk_monitor.py")]
    command += ["--threshold", str(DELETE_PERCENT), "--ringrift-path", str(settings.ringrift_path)]
    while True:
        await asyncio.sleep(knobs.seconds("CLEAN_UP_SECONDS"))
        with suppress(OSError):
            disk = shutil.disk_usage(settings.ringrift_path)
            if 100 * disk.used >= START_PERCENT * disk.total:
                LOG.info("clean-up: %s", await run_command(command, 300, AI_SERVICE) or "done")
