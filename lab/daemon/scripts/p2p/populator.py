"""The leading daemon queues one training for each new export of the loop."""

from __future__ import annotations

import asyncio
import logging
import os
import re
import time
import zipfile
from pathlib import Path

from scripts.p2p import knobs
from scripts.p2p.evaluation import board_and_players
from scripts.p2p.members import Members
from scripts.p2p.settings import AI_SERVICE
from scripts.p2p.work_items import WorkItem, WorkItems

LOG = logging.getLogger("p2p")
TRAINING = AI_SERVICE / "data" / "training"
EXPORT = re.compile(r"(?!tmp)[a-z0-9]+_\dp")
PRIORITY = 100
CONVERSION_BYTES = 4096


def training_job(key: str, source: str) -> WorkItem:
    """Returns a job that trains a configuration such as `square8_2p`."""
    config = {**board_and_players(key), "source": source, "requires_gpu": True}
    if knobs.text("LOOP_TARGET_NODE"):
        config["target_node"] = knobs.text("LOOP_TARGET_NODE")
    return WorkItem("training", config, PRIORITY)


def _version(file: Path) -> str | None:
    """Returns what tells one export from the next, or None for a file that has no samples."""
    try:
        with zipfile.ZipFile(file) as archive:
            return f"{archive.getinfo('features').CRC:08x}"
    except (OSError, KeyError, zipfile.BadZipFile):
        return None


def _queue_training(queue: WorkItems, file: Path) -> None:
    version = _version(file)
    if version is None:
        return
    job = training_job(file.stem, "queue_populator")
    # The ID is stored with the queue, so neither a restart nor a new leader repeats the job.
    job.work_id = f"training_{file.stem}_{version}"
    if queue.has_stored(job.work_id) or any(map(job.repeats, queue.having("pending"))):
        return
    # The real daemon converts games for itself too, under a new name each time.
    conversion = TRAINING / f"jsonl_auto_{file.stem}_{int(time.time())}.npz"
    conversion.write_bytes(os.urandom(CONVERSION_BYTES))
    queue.add(job)
    LOG.info("[QueuePopulator] queued training for %s: %s", file.stem, job.work_id)


async def run_populator(members: Members, queue: WorkItems) -> None:
    """Looks for new exports as often as a worker asks for work."""
    while True:
        await asyncio.sleep(knobs.seconds("CLAIM_SECONDS"))
        for file in sorted(TRAINING.glob("*.npz")) if members.is_leader() else []:
            try:
                if EXPORT.fullmatch(file.stem):
                    _queue_training(queue, file)
            except Exception:
                # As in the real daemon, a full disk or a locked file does not end the process.
                LOG.exception("[QueuePopulator] cannot queue training for %s", file.stem)
