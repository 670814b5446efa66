"""Stores job results, one file each, until the leader has accepted them."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import time
from concurrent.futures import Future
from typing import NamedTuple

from forwarder import atomic, disk_thread
from forwarder.leader.leader_record import read_json

# Results expire after seven days, when the training loop deletes their candidate models.
MAX_AGE_SECONDS = 7 * 86400
MAX_RESULTS = 256
MAX_TEXT = 200
# An idle worker creates its own jobs with these ID prefixes. The leader's queue never has them.
OWN_JOB_PREFIXES = ("autonomous-", "direct-")
UNSENT = "the leader has not answered yet"


def shown_id(work_id: str) -> str:
    """Returns a job's ID for a report. It is never shortened, since it is used in commands."""
    return work_id if len(work_id) <= MAX_TEXT else "unknown"


class Result(NamedTuple):
    work_id: str
    model: str | None  # Only a training job has a model path.
    body: str
    # The daemon's authentication headers are kept, unless the leader's forwarder adds the token.
    credentials: list[str]
    kept_at: float
    reason: str = UNSENT  # The reason says why the leader has not accepted the result.
    # A refused result is never sent again. It is kept so that `fleet status` can name its model.
    is_refused: bool = False


def read_report(body: bytes, node: str, credentials: list[str]) -> Result | None:
    """Parses the body of a /work/complete. Returns None unless this node claimed the job."""
    try:
        text = body.decode()
        report = json.loads(text)
        work_id, result = report["work_id"], report.get("result") or {}
        model, reporter = result.get("model_path"), result.get("node_id", node)
    except (ValueError, KeyError, TypeError, AttributeError, RecursionError):
        return None
    if not isinstance(work_id, str) or not work_id or reporter != node:
        return None
    model = model[:MAX_TEXT] if model and isinstance(model, str) else None
    if model is None and work_id.startswith(OWN_JOB_PREFIXES):
        return None
    return Result(work_id, model, text, credentials, time.time())


class ResultStore:
    """Holds results in memory, and saves them in the background, so a full disk loses none."""

    def __init__(self, folder: str) -> None:
        self._folder = folder
        self._results: dict[str, Result] = {}
        # Each result's latest write is tracked by work ID. Results loaded from disk have none.
        self._writes: dict[str, Future[None]] = {}
        with contextlib.suppress(OSError):
            for name in os.listdir(folder):
                self._load(os.path.join(folder, name))

    def all(self) -> list[Result]:
        """Returns all results, the oldest first."""
        return sorted(self._results.values(), key=lambda result: result.kept_at)

    def put(self, result: Result) -> None:
        self._results[result.work_id] = result
        self._writes[result.work_id] = disk_thread.submit(lambda: self._write(result))
        if len(self._results) > MAX_RESULTS:
            self.remove(min(self.all(), key=lambda one: one.model is not None))

    def remove(self, result: Result) -> None:
        self._results.pop(result.work_id, None)
        self._writes.pop(result.work_id, None)
        disk_thread.submit(lambda: os.unlink(self._path(result)))

    def expire(self) -> None:
        """Forgets old results, and those whose file an operator has deleted."""
        for result in self.all():
            is_deleted = self._is_saved(result) and not os.path.exists(self._path(result))
            if is_deleted or time.time() - result.kept_at > MAX_AGE_SECONDS:
                self.remove(result)

    def _is_saved(self, result: Result) -> bool:
        write = self._writes.get(result.work_id)
        return write is None or (write.done() and write.exception() is None)

    def _write(self, result: Result) -> None:
        if not os.path.isdir(self._folder):
            os.makedirs(self._folder, mode=0o700)
            atomic.flush_name(self._folder)
        atomic.write_json(self._path(result), result._asdict(), 0o600, durable=True)

    def _load(self, path: str) -> None:
        if path.endswith(".new"):
            # Delete the temporary file of an interrupted write.
            disk_thread.submit(lambda: os.unlink(path))
        stored = read_json(path)
        if not isinstance(stored, dict) or stored.keys() != set(Result._fields):
            return
        result = Result(**stored)
        # Check the name, because a temporary file may hold valid JSON too.
        if path == self._path(result):
            self._results[result.work_id] = result

    def _path(self, result: Result) -> str:
        name = hashlib.sha256(ascii(result.work_id).encode()).hexdigest()[:16]
        return os.path.join(self._folder, f"{name}.json")
