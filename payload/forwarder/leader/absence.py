"""
Each voter counts how long it has not reached the leader's daemon. `fleet repair` reads these
counts, and replaces the leader once a quorum of them is high enough.
Example: hub-3 has missed hub-1 for 600 s, and is then switched off for an hour. Its count starts
again at 0, because hub-1 may have been up meanwhile.
Rules: components/fleet/leader/README.md
"""

from __future__ import annotations

import contextlib
import json
import os
from typing import Callable

from forwarder.events import write_whole
from forwarder.leader.leader_record import read_json

FILE = "leader-absence.json"
# One check adds at most this much time. A longer gap means that this process was suspended.
MAX_STEP_SECONDS = 10.0
# A gap longer than this resets the count, because the leader may have been reachable meanwhile.
MAX_PAUSE_SECONDS = 300.0
SAVE_SECONDS = 30.0
# The count is saved at once when it differs from the saved one by this many seconds.
SAVE_DIFFERENCE = 10.0


class Absence:
    """
    Counts the seconds without the leader while this forwarder runs, and saves them across restarts.
    `now` is monotonic within a process, but follows the system clock between processes. So a wrong
    clock can reset the count, but never adds to it.
    """

    def __init__(self, state: str | None, now: Callable[[], float]) -> None:
        self._path = os.path.join(state, FILE) if state else None
        self._now = now
        self._leader: str | None = None
        self._missed = 0.0  # This is the count, in seconds.
        self._heard_at: float | None = None
        self._checked_at = self._saved_at = now()
        self._saved_missed = 0.0
        if self._path:
            self._load(read_json(self._path))

    def look(self, leader: str | None) -> None:
        """
        Adds the time since the last call to the count, and saves it when due. It is called every
        few seconds with the leader in the list of nodes, or with None on the leader itself.
        """
        now = self._now()
        gap, self._checked_at = now - self._checked_at, now
        is_new = leader != self._leader
        if is_new:
            self._leader, self._heard_at = leader, None
        if is_new or leader is None or gap > MAX_PAUSE_SECONDS:
            self._missed = 0.0
        else:
            self._missed += min(gap, MAX_STEP_SECONDS)
        differs = abs(self._missed - self._saved_missed) >= SAVE_DIFFERENCE
        if is_new or differs or now - self._saved_at >= SAVE_SECONDS:
            self._save(now)

    def hear(self, peer: str) -> None:
        """Handles the news that a peer's daemon is up: resets the count if it is the leader."""
        if peer == self._leader:
            self._missed, self._heard_at = 0.0, self._now()

    def report(self) -> dict[str, object] | None:
        if self._leader is None:
            return None
        ago = None if self._heard_at is None else max(0, int(self._now() - self._heard_at))
        return {"leader": self._leader, "missedSeconds": int(self._missed), "heardSecondsAgo": ago}

    def for_ping(self) -> dict[str, object]:
        """Returns the ping fields from which the leader computes its lease (fence.py)."""
        return {"absence": self.report()} if self._missed >= 1 else {}

    def _load(self, stored: object) -> None:
        if not isinstance(stored, dict) or not isinstance(stored.get("leader"), str):
            return
        with contextlib.suppress(KeyError, TypeError, ValueError):
            missed, gap = float(stored["missed"]), self._now() - float(stored["at"])
            self._heard_at = None if stored["heardAt"] is None else float(stored["heardAt"])
            self._leader, self._saved_missed = stored["leader"], missed
            self._missed = missed if 0 <= gap <= MAX_PAUSE_SECONDS else 0.0

    def _save(self, now: float) -> None:
        self._saved_at, self._saved_missed = now, self._missed
        if self._path is None:
            return
        stored = {"leader": self._leader, "missed": self._missed, "heardAt": self._heard_at}
        # On a full disk the count goes on in memory.
        with contextlib.suppress(OSError):
            write_whole(self._path, json.dumps({**stored, "at": now}).encode() + b"\n")
