"""Makes a replaced leader step down: forwarders tell each other who leads in their pings."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import random
import signal
import time
from typing import Protocol

from forwarder.events import write_whole
from forwarder.leader import leader_record, tenure
from forwarder.leader.leader_record import Assignment, Record

# The daemon may work on for minutes after SIGTERM. Its supervisors wait equally long.
STOP_SECONDS = 20.0
# A leader that hears from no voter for this long asks other nodes: the voters may have changed.
ALONE_SECONDS = 30.0
ASKED_AT_ONCE = 2


class EventLog(Protocol):
    def add(self, what: str, **fields: object) -> None: ...


class Leadership:
    """Keeps the host's record, and ends a daemon that leads against it."""

    def __init__(self, state: str | None, events: EventLog) -> None:
        self._state = state
        self._events = events
        self._own_name = ""
        self._record = leader_record.load(state) if state else None
        self._saved = self._record
        self._is_assigned = False
        self._leads = False
        self._has_heard = False
        self._led = 0
        self._voter_heard_at = time.monotonic()
        # The daemon that was told to stop, and when.
        self._stopping: tuple[int, float] | None = None

    def for_ping(self) -> dict[str, object]:
        """Returns what is added to the answer to a ping."""
        if self._record is None or not self._is_assigned:
            return {}
        return {"leader": {**self._record.leader._asdict(), "confirmed": self._record.confirmed}}

    def hear(self, body: bytes, is_watched: bool) -> None:
        """Takes a peer's answer to a ping. Workers are believed only while no voter answers."""
        if is_watched:
            self._voter_heard_at = time.monotonic()
        elif not self._is_alone():
            return
        try:
            answer = json.loads(body)
        except (ValueError, RecursionError):
            return
        heard = leader_record.assignment_in(answer)
        if heard is not None and self._record is not None:
            self._has_heard = True
            confirmed = answer["leader"].get("confirmed") is True
            self._record = leader_record.after_hearing(
                self._record, heard, confirmed, self._own_name
            )

    def peers_to_ask(self, unwatched: list[str]) -> list[str]:
        """Returns peers that should be pinged now although nobody watches them."""
        if not self._is_alone():
            return []
        return random.sample(unwatched, min(ASKED_AT_ONCE, len(unwatched)))

    def check(self, own_name: str, deployed: Assignment | None) -> None:
        """Runs after each look at the list of nodes, so that it never acts on an older list."""
        self._own_name = own_name
        self._is_assigned = deployed is not None
        if deployed is None or self._state is None:
            return
        record = leader_record.after_deployment(self._record, deployed, own_name)
        pid = flagged_daemon(self._state)
        self._leads = pid is not None
        if self._leads and record.leader.node == own_name:
            record = record._replace(confirmed=True)
        self._record = record
        # Without the record on disk, the daemon would come back with its flag.
        if not self._save(self._state, record):
            return
        if pid is not None:
            self._note_term(self._state, pid, record)
            if record.deposes(own_name):
                self._stop(pid, record)
        if self._has_heard and (self._leads or record.leader.node == own_name):
            tenure.note_heard(self._state)
        self._has_heard = False

    def _note_term(self, state: str, pid: int, record: Record) -> None:
        """A leader's data is that of its term, also if the term has risen without a restart."""
        node, term = record.leader
        # The second look at the flag rules out a starter whose restore has just failed.
        if self._led == term or tenure.is_restoring(state) or flagged_daemon(state) != pid:
            return
        with contextlib.suppress(OSError):
            led = tenure.led(state)
            if node == self._own_name and led < term:
                tenure.save_led(state, term)
            elif led == 0:
                # It has led since before this record was kept.
                tenure.save_led(state, term - 1)
            self._led = term

    def _is_alone(self) -> bool:
        return self._leads and time.monotonic() - self._voter_heard_at > ALONE_SECONDS

    def _save(self, state: str, record: Record) -> bool:
        if record != self._saved:
            try:
                path = os.path.join(state, leader_record.RECORD_FILE)
                write_whole(path, leader_record.encode(record))
            except OSError:
                # The next check tries again. The event log already reports a full disk.
                return False
            self._saved = record
        return True

    def _stop(self, pid: int, record: Record) -> None:
        now = time.monotonic()
        if self._stopping is None or self._stopping[0] != pid:
            self._stopping = pid, now
            node, term = record.leader
            self._events.add("stepping down", reason=f"{node} leads in term {term}")
            self._signal(pid, signal.SIGTERM)
        elif now - self._stopping[1] >= STOP_SECONDS:
            self._signal(pid, signal.SIGKILL)

    def _signal(self, pid: int, number: int) -> None:
        try:
            os.kill(pid, number)
        except ProcessLookupError:
            pass
        except OSError as error:
            self._events.add("cannot stop the daemon", reason=error)


def flagged_daemon(state: str) -> int | None:
    """Returns the ID of the daemon that runs with the flag. Its lock proves that the ID is its."""
    try:
        with open(os.path.join(state, leader_record.LOCK_FILE), "rb") as stream:
            try:
                fcntl.lockf(stream, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, 0)
            except (BlockingIOError, PermissionError):
                pid = int(stream.read(32))
                return pid if pid > 1 else None
    except (OSError, ValueError):
        pass
    return None
