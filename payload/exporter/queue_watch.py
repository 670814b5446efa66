"""Exports metrics for the leader's job queue. A thread reads it, since the leader may be slow."""

from __future__ import annotations

import os
import threading
import time
from typing import Any

from agent.daemon import health
from agent.facts import job_queue
from exporter.daemon_watch import DaemonWatch
from exporter.trouble import steady

INTERVAL = 60
# Younger claims (jobs that a worker has taken) are not exported: each would add a time series.
MIN_CLAIM_SECONDS = 60
STATES = ("pending", "running", "completed", "failed")


def samples_of(queue: dict[str, Any]) -> list[tuple[str, dict[str, str], Any]]:
    """Turns the result of `job_queue.read` into samples."""
    if queue["error"] is not None:
        return [("p2p_queue_error_info", {"error": steady(queue["error"])}, 1)]
    samples: list[tuple[str, dict[str, str], Any]] = [
        ("p2p_queue_failures_in_a_row", {}, queue["failedInARow"]),
        ("p2p_queue_completed_age_seconds", {}, queue["completedAgeSeconds"]),
        ("p2p_queue_pending_age_seconds", {}, queue["pendingAgeSeconds"]),
        ("p2p_queue_training_queued_age_seconds", {}, queue["trainingQueuedAgeSeconds"]),
        ("p2p_queue_evaluation_age_seconds", {}, queue["evaluationAgeSeconds"]),
    ]
    for row in queue["unread"]:
        samples.append(("p2p_queue_unread_jobs", {"type": row["type"]}, row["pending"]))
    for row in queue["types"]:
        for state in STATES:
            samples.append(("p2p_queue_jobs", {"state": state, "type": row["type"]}, row[state]))
    for row in queue["nodes"]:
        kind, node = row["type"], row["node"]
        samples += [
            ("p2p_queue_worker_jobs", {"state": state, "type": kind, "worker": node}, row[state])
            for state in STATES
            if state in row
        ]
        failures = row.get("ownFailures")
        samples.append(("p2p_queue_own_failures", {"type": kind, "worker": node}, failures))
    for row in (queue, *queue["types"], *queue["nodes"]):
        if row.get("lastError"):
            error, kind, node = steady(row["lastError"]), row.get("type", ""), row.get("node", "")
            labels = {"error": error, "type": kind, "worker": node}
            samples.append(("p2p_queue_last_error_info", labels, 1))
    # Remove duplicates: two jobs with unreadable IDs on one node would yield the same series.
    claims = {(one["node"], one["id"]): one for one in reversed(queue["claims"])}
    for (node, job), claim in claims.items():
        if claim["ageSeconds"] >= MIN_CLAIM_SECONDS:
            needs = "process" if claim["needsProcess"] else "daemon"
            labels = {"id": job, "needs": needs, "type": claim["type"], "worker": node}
            samples.append(("p2p_queue_claim_age_seconds", labels, claim["ageSeconds"]))
    return samples


class QueueWatch:
    """Reads the queue at intervals, if the environment has `READS_QUEUE`."""

    def __init__(self, daemon: DaemonWatch) -> None:
        self._daemon = daemon
        self._is_enabled = "READS_QUEUE" in os.environ
        self._peers: dict[str, Any] = {}
        self._samples: list[tuple[str, dict[str, str], Any]] = []
        self._thread: threading.Thread | None = None
        self._next_read = 0.0

    def look(self) -> list[tuple[str, dict[str, str], Any]]:
        """Returns the latest metric samples, and starts a background refresh when one is due."""
        daemon = self._daemon.answering
        if not self._is_enabled or daemon is None:
            return []
        is_reading = self._thread is not None and self._thread.is_alive()
        if time.monotonic() >= self._next_read and not is_reading:
            self._next_read = time.monotonic() + INTERVAL
            self._thread = threading.Thread(target=self.refresh, args=(daemon,), daemon=True)
            self._thread.start()
        return self._samples

    def refresh(self, daemon: dict[str, Any]) -> None:
        queue = self._read(daemon)
        self._samples = samples_of(queue) if queue else []

    def _read(self, daemon: dict[str, Any]) -> dict[str, Any] | None:
        reply, address, port = daemon["health"], daemon["address"], daemon["port"]
        if reply.get("role") == "leader":
            return job_queue.read(reply["node_id"], address, port)
        leader = health.text(reply.get("leader_id"))
        if not leader:
            return None
        # Cache the leader's address while it works, because /status is expensive for the daemon.
        if leader not in self._peers:
            answers: dict[str, Any] = {}
            health.status_fact(address, port, answers=answers)
            self._peers = {leader: answers["peers"].get(leader)}
        queue = job_queue.read_of_peer(leader, self._peers)
        if queue["error"] is not None:
            self._peers = {}
        return queue
