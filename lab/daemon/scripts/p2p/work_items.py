"""The items of the leader's queue, and the SQLite database in which they survive a restart."""

from __future__ import annotations

import json
import os
import sqlite3
import time
import uuid
from contextlib import closing, suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from scripts.p2p import environment
from scripts.p2p.settings import AI_SERVICE

WORK_TYPES = (
    *("selfplay", "training", "tournament", "gauntlet", "validation", "hyperparam_sweep"),
    *("gpu_cmaes", "cpu_cmaes", "data_merge", "data_sync"),
)
TOTALS = ("total_added", "total_completed", "total_failed", "total_timeout")
NOT_IN_HISTORY = ("max_attempts", "timeout_seconds", "depends_on")
SCHEMA = """
CREATE TABLE IF NOT EXISTS items (work_id TEXT PRIMARY KEY, item TEXT);
CREATE TABLE IF NOT EXISTS totals (name TEXT PRIMARY KEY, count INTEGER);
"""
COUNT = "INSERT INTO totals VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET count = count + 1"


def queue_file() -> Path:
    """Returns this process's file for the queue. By default the daemon and the loop share one."""
    return Path(os.environ.get("RINGRIFT_WORK_QUEUE_DB") or AI_SERVICE / "data" / "work_queue.db")


@dataclass
class WorkItem:
    """One job. `status` is pending, claimed, completed, failed, cancelled or timeout."""

    work_type: str
    config: dict[str, Any]
    priority: int = 50
    timeout_seconds: float = 3600.0
    work_id: str = field(default_factory=lambda: uuid.uuid4().hex[:8])
    status: str = "pending"
    created_at: float = field(default_factory=time.time)
    claimed_at: float = 0.0
    started_at: float = 0.0
    completed_at: float = 0.0
    claimed_by: str = ""
    attempts: int = 0
    max_attempts: int = 3
    result: dict[str, Any] = field(default_factory=dict)
    error: str = ""
    depends_on: list[str] = field(default_factory=list)

    def has_attempts_left(self) -> bool:
        """Returns whether it may be handed out once more."""
        return self.attempts < self.max_attempts

    def repeats(self, other: WorkItem) -> bool:
        """Returns whether both are the same type of work for one board and player count."""
        keys = ("board_type", "num_players")
        is_same = all(self.config.get(k) and self.config[k] == other.config.get(k) for k in keys)
        return is_same and self.work_type == other.work_type


class WorkItems:
    """The queue. Of the jobs that ended before a restart, only history and totals know."""

    def __init__(self, file: Path) -> None:
        self._file = file
        unfinished = (item for item in self._stored() if item.status in ("pending", "claimed"))
        self.items = {item.work_id: item for item in unfinished}
        self.totals: dict[str, int] = dict.fromkeys(TOTALS, 0)
        self.totals.update(self._read("SELECT name, count FROM totals"))

    def having(self, status: str) -> list[WorkItem]:
        """Returns the items with this status, oldest first."""
        return [item for item in self.items.values() if item.status == status]

    def add(self, *items: WorkItem) -> None:
        """Queues jobs."""
        if items:
            self._save(*items, total="total_added")
            self.items.update({item.work_id: item for item in items})

    def has_stored(self, work_id: str) -> bool:
        """Returns whether the file has a job with this ID, in any state."""
        return bool(self._read("SELECT 1 FROM items WHERE work_id = ?", work_id))

    def claim(self, node_id: str, work_types: list[str]) -> WorkItem | None:
        """Hands out the most urgent job that suits a node, unless it holds one like it."""
        held = [item for item in self.having("claimed") if item.claimed_by == node_id]
        for item in sorted(self.having("pending"), key=lambda one: -one.priority):
            is_target = (item.config.get("target_node") or node_id) == node_id
            suits = is_target and item.work_type in work_types and item.has_attempts_left()
            if suits and not any(map(item.repeats, held)):
                item.status, item.claimed_by, item.claimed_at = "claimed", node_id, time.time()
                item.attempts += 1
                self._save(item)
                return item
        return None

    def complete(self, work_id: str, result: dict[str, Any]) -> WorkItem | None:
        """Completes a claimed job, whoever holds the claim."""
        item = self.items.get(work_id)
        if item is None or item.status != "claimed":
            return None
        item.result = result
        self._end(item, "completed", "total_completed")
        return item

    def fail(self, item: WorkItem, error: str) -> None:
        """Fails a job in any state, so a repeated report reopens even a completed one."""
        item.error = error
        if item.has_attempts_left():
            self._reopen(item, error)
        else:
            self._end(item, "failed", "total_failed")

    def cancel(self, work_id: str) -> bool:
        """Cancels a job that has neither completed nor failed."""
        item = self.items.get(work_id)
        if item is None or item.status in ("completed", "failed"):
            return False
        self._end(item, "cancelled")
        return True

    def expire_claims(self) -> list[str]:
        """Takes back old claims. Returns the jobs that passed their own `timeout_seconds`."""
        lifetime = 3600 * environment.number("RINGRIFT_QUEUE_MAX_CLAIMED_AGE_HOURS", 1)
        timed_out = []
        for item in self.having("claimed"):
            age = time.time() - item.claimed_at
            if age > item.timeout_seconds:
                timed_out.append(item.work_id)
                if item.has_attempts_left():
                    self._reopen(item, "timeout")
                else:
                    self._end(item, "timeout", "total_timeout")
            elif age > lifetime:
                self._reopen(item, "reset_stale_claimed")
        return timed_out

    def history(self, limit: int, status: str | None) -> list[dict[str, Any]]:
        """Returns stored jobs, also unfinished ones; the one that ended last comes first."""
        found = [item for item in self._stored() if not status or item.status == status]
        found.sort(key=lambda item: (item.completed_at, item.created_at), reverse=True)
        return [
            {key: value for key, value in asdict(item).items() if key not in NOT_IN_HISTORY}
            for item in found[:limit]
        ]

    def _reopen(self, item: WorkItem, error: str) -> None:
        item.status, item.claimed_by, item.claimed_at, item.error = "pending", "", 0.0, error
        self._save(item)

    def _end(self, item: WorkItem, status: str, total: str | None = None) -> None:
        item.status, item.completed_at = status, time.time()
        self._save(item, total=total)

    def _save(self, *items: WorkItem, total: str | None = None) -> None:
        self._file.parent.mkdir(parents=True, exist_ok=True)
        with closing(self._open()) as database, database:
            rows = [(item.work_id, json.dumps(asdict(item))) for item in items]
            database.executemany("INSERT OR REPLACE INTO items VALUES (?, ?)", rows)
            if total:
                database.executemany(COUNT, [[total]] * len(items))
                self.totals[total] += len(items)

    def _stored(self) -> list[WorkItem]:
        items = [WorkItem(**json.loads(text)) for (text,) in self._read("SELECT item FROM items")]
        return sorted(items, key=lambda item: item.created_at)

    def _read(self, query: str, *values: str) -> list[Any]:
        if not self._file.exists():
            return []
        with closing(self._open()) as database:
            return database.execute(query, values).fetchall()

    def _open(self) -> sqlite3.Connection:
        database = sqlite3.connect(self._file, timeout=30)
        # This fails without waiting if another process is doing the same to a new file.
        with suppress(sqlite3.OperationalError):
            database.execute("PRAGMA journal_mode = WAL")
        database.executescript(SCHEMA)
        return database
