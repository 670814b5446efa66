"""
When the leader changes, the new one has to know whose data is newest, and whether the old one still
writes to it. This records the term (numbered period of leadership) in which this host last led, and
reads the locks of its daemon and services. `state` is the forwarder's state folder, which holds the
files below.
Example: hub-2 is assigned term 2, but has never led, so it restores the standby's copy first. It
takes its last copy from hub-1 once that host reports `stopped`.
Rules: components/fleet/leader/README.md
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import time
from typing import IO, NamedTuple

from forwarder import atomic
from forwarder.leader import leader_record

# This file has the last term in which this host's daemon led. The host's data belongs to that term.
LED_FILE = "led.json"
# The leader touches this file whenever a peer's ping response names a leader.
HEARD_FILE, HEARD_SECONDS = "leader-heard", 30
# Every running service of the leader holds a shared lock on this file.
SERVICES_LOCK = "leader-services.lock"
# The replication program (copier.py) locks this file while it fetches data for a new leader.
MOVE_LOCK = "move.lock"
# These bytes of leader_record.LOCK_FILE are locked while the host leads, and during a restore.
FLAG_BYTE, RESTORE_BYTE = 0, 2


class Tenure(NamedTuple):
    """Describes a node's leadership. The node sends it with each listing of its files."""

    led: int = 0  # The node last led in this term; 0 means never.
    serves: bool = False  # Its daemon leads, and it knows of no successor.
    stopped: bool = False  # It was replaced, has stepped down, and runs no leader-only service.


def led(state: str) -> int:
    """Returns the last term in which this host led, or 0 if it has never led."""
    term = leader_record.read_json(os.path.join(state, LED_FILE))
    return term if isinstance(term, int) else 0


def save_led(state: str, term: int) -> None:
    """Saves the term durably: without it, the next start restores older data. Raises OSError."""
    atomic.write_json(os.path.join(state, LED_FILE), term, durable=True)


def is_locked(state: str, byte: int) -> bool:
    """
    Tells whether another process has locked a byte of the leader's lock file. The lock's holder
    must not call this function, because closing the file would release its own locks.
    """
    try:
        with open(os.path.join(state, leader_record.LOCK_FILE), "rb") as stream:
            try:
                fcntl.lockf(stream, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, byte)
            except (BlockingIOError, PermissionError):
                return True
    except OSError:
        pass
    return False


def is_restoring(state: str) -> bool:
    return is_locked(state, RESTORE_BYTE)


def move_rules(state: str) -> dict[str, object] | None:
    """Returns the rules by which this host would take over a leader's data, if transfers are on."""
    folder = os.path.dirname(state)
    rules = leader_record.read_json(os.path.join(folder, "copies.json"))
    if not isinstance(rules, dict) or not os.path.exists(os.path.join(folder, "transfers.json")):
        return None
    return rules.get("standby")


def has_standby(state: str) -> bool:
    """Tells whether transfers are on, and a standby is named, or is chosen and may take over."""
    rules = move_rules(state) or {}
    is_named = rules.get("host") is not None and not rules.get("isChosen")
    return is_named or rules.get("hasFailover") is True


def has_data(state: str, node: str) -> bool:
    """Tells whether a node has its data, which a new leader lacks until its restore has ended."""
    record = leader_record.load(state)
    is_new = record is not None and record.leader.node == node and led(state) < record.leader.term
    return not (is_new and move_rules(state) is not None)


def leads_with_data(state: str, node: str) -> bool:
    """Until its restore has ended, a new leader has older files than its workers."""
    record = leader_record.load(state)
    if record is None or record.acting is None or record.acting.node != node:
        return False
    return has_data(state, node) if record.confirmed else led(state) >= record.acting.term


def tenure_of(state: str, node: str) -> Tenure:
    record, daemon_leads = leader_record.load(state), is_locked(state, FLAG_BYTE)
    if record is not None and record.deposes(node):
        return Tenure(led(state), False, not daemon_leads and not runs_services(state))
    return Tenure(led(state), daemon_leads and not is_restoring(state), False)


def hold_services_lock(state: str) -> IO[bytes]:
    lock = open(os.path.join(state, SERVICES_LOCK), "ab")
    fcntl.flock(lock, fcntl.LOCK_SH)
    return lock


def runs_services(state: str) -> bool:
    return is_held(state, SERVICES_LOCK)


def is_held(state: str, name: str) -> bool:
    try:
        with open(os.path.join(state, name), "rb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def record_heard(state: str) -> None:
    path = os.path.join(state, HEARD_FILE)
    with contextlib.suppress(OSError), open(path, "ab"):
        os.utime(path)


def has_heard(state: str) -> bool:
    try:
        return abs(time.time() - os.path.getmtime(os.path.join(state, HEARD_FILE))) < HEARD_SECONDS
    except OSError:
        return False
