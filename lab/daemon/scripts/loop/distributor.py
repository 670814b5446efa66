"""The loop's jobs. They go into a file, and reach a running daemon only if they are forwarded."""

from __future__ import annotations

import logging
import os

from scripts.loop.own_node import OwnNode, ask_url
from scripts.p2p import environment
from scripts.p2p.evaluation import board_and_players, checksum, is_rated, play, record_rating
from scripts.p2p.populator import training_job
from scripts.p2p.settings import AI_SERVICE
from scripts.p2p.work_items import WorkItem, WorkItems, queue_file

LOG = logging.getLogger("loop")
# The real loop takes ten minutes to write this many jobs; the stand-in writes them at once.
BACKLOG = 1000
EVALUATION_PRIORITY = 85


class Distributor:
    """Counts the file's pending jobs at its start, and never learns that one has ended."""

    def __init__(self, node: OwnNode) -> None:
        self._node = node
        self._queue = WorkItems(queue_file())
        self._limit = int(environment.number("RINGRIFT_WORK_QUEUE_HARD_LIMIT", 1000))
        self._submitted: set[str] = set()

    def add_other_work(self, key: str) -> None:
        """Adds at least one job if there is room. No worker asks for this type."""
        pending = len(self._queue.having("pending"))
        count = min(max(1, BACKLOG - pending), self._limit - pending)
        config = board_and_players(key)
        self._queue.add(*(WorkItem("hyperparam_sweep", config) for _ in range(count)))

    def trigger_training(self, key: str) -> None:
        """Queues training if the daemon grants a lock, which it does only while Raft is on."""
        if self._node.ask(f"/raft/lock/training:{key}", {}) is None:
            LOG.info("training lock for %s not acquired (held by another node), skipping", key)
        else:
            self._submit(training_job(key, "training_trigger"))

    def evaluate(self, key: str) -> None:
        """Submits a new candidate once. If the queue is full, the leader evaluates it itself."""
        name = f"models/candidate_{key}.pth"
        model = AI_SERVICE / name
        sha256 = checksum(model) if model.exists() else None
        if sha256 is None or sha256 in self._submitted or is_rated(sha256):
            return
        config = {"candidate_model": name, "baseline_model": None, "games": 100}
        job = WorkItem("gauntlet", {**config, **board_and_players(key), "requires_gpu": False})
        job.priority = EVALUATION_PRIORITY
        if not self._submit(job):
            LOG.info("evaluating %s on the leader", name)
            record_rating(job.config, {**play(model, job.config), "model_sha256": sha256})
        self._submitted.add(sha256)

    def _submit(self, job: WorkItem) -> bool:
        """Returns whether the file has taken the job. A forwarded job leaves its twin there."""
        pending = len(self._queue.having("pending"))
        if pending >= self._limit:
            LOG.warning("[BACKPRESSURE] Queue at hard limit (%d/%d)", pending, self._limit)
            return False
        self._queue.add(job)
        LOG.info("submitted %s work %s", job.work_type, job.work_id)
        leader = os.environ.get("RINGRIFT_LEADER_URL")
        if leader:
            body = {"work_type": job.work_type, "priority": job.priority, "config": job.config}
            # The real loop tries once, and sends no cluster token.
            answer = ask_url(f"{leader}/work/add", {**body, "force": True}, {})
            if answer is not None:
                LOG.info("forwarded %s work as %s", job.work_type, answer["work_id"])
        return True
