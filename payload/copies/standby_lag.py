"""
The standby's copy counts as fresh even if one file keeps failing. This tracks how long each file
has lagged behind the leader's version, so that status can name such a file.
Example: with a limit of 600 s, a model whose download has made progress for an hour is not overdue.
A database whose copy has been failing for 11 minutes is.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import contextlib
import glob
import os
import time
from typing import Callable, Iterable, Iterator

from forwarder.transfers import data_marks


class LagTracker:
    """Tracks one job's files. The job's thread writes, while the main thread reads the status."""

    def __init__(self, file: str, max_lag: float) -> None:
        """Loads the times that were saved in `file` before a restart. `max_lag` is in seconds."""
        self._file, self._max_lag = file, max_lag
        self._saved: dict[str, float] = data_marks.read(file)
        self._since = dict(self._saved)  # For each lagging path, the time when it fell behind.
        # `_failures` maps a path to the time and the error of its last failed copy.
        self._failures: dict[str, tuple[float, str]] = {}
        self._transfer: tuple[str, str] | None = None  # The current download's path and folder.
        self._progressed_at = 0.0

    def begin(self, paths: Iterable[str]) -> None:
        for path in paths:
            self._since.setdefault(path, time.time())

    def fail(self, path: str, error: str) -> None:
        self.begin([path])
        self._failures[path] = time.time(), error

    def arrive(self, path: str) -> None:
        """Records that a large file has arrived, which restarts the timeout of the queued ones."""
        self._progressed_at = time.time()
        self._since.pop(path, None)
        self._failures.pop(path, None)

    def keep_only(self, paths: set[str]) -> None:
        """Stops tracking the files outside `paths`, which have caught up, and saves the times."""
        self._since = {path: at for path, at in self._since.items() if path in paths}
        self._failures = {path: one for path, one in self._failures.items() if path in paths}
        if self._since != self._saved:
            with contextlib.suppress(OSError):
                data_marks.write(self._file, self._since)
                self._saved = dict(self._since)

    @contextlib.contextmanager
    def transferring(self, path: str, folder: str) -> Iterator[None]:
        self._transfer = path, folder
        try:
            yield
        finally:
            self._transfer = None

    def overdue(self, is_large: Callable[[str], bool]) -> list[tuple[float, str, str | None]]:
        """Returns (start of the lag, path, last error) for each overdue file, oldest first."""
        active_path, folder = self._transfer or (None, None)
        written_at = last_write(folder) if folder else 0.0
        if active_path and is_large(active_path):
            self._progressed_at = max(self._progressed_at, written_at)
        found = []
        for path, since in dict(self._since).items():
            failed_at, error = self._failures.get(path, (0.0, None))
            # Large files share a queue, so progress on one counts for all. Small ones do not.
            own_progress = written_at if path == active_path else 0.0
            progressed_at = self._progressed_at if is_large(path) else own_progress
            is_stalled = time.time() - max(since, progressed_at) > self._max_lag
            if is_stalled or failed_at - since > self._max_lag:
                found.append((since, path, error))
        return sorted(found)


def last_write(folder: str) -> float:
    """Returns when rsync last wrote to its hidden file in a folder, or 0 if it has not."""
    for file in glob.glob(glob.escape(folder) + "/.*"):
        with contextlib.suppress(OSError):
            if os.path.getsize(file):
                return os.path.getmtime(file)
    return 0.0
