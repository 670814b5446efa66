"""
Drains this node: it gets no new jobs, while running jobs finish. The agent only records the drain
in a folder. The forwarder, the proxy for the daemon's traffic, reads the folder and enforces it.

An operator's drain is a file that stays until `fleet drain --end`. The agent's own drain before a
restart is a file lock, so it is released even if the agent crashes. The drain of a deferred worker
is a lease, which ends by itself unless the agent renews it. A command may hold the lease for a
time, so that the end of a pending switch does not end it.
"""

from __future__ import annotations

import fcntl
import json
import os
import time

from agent.journal import Failed, Run, now
from agent.network import forwarder_status
from agent.paths import BASE
from agent.system import files

FOLDER = BASE + "/paths/drain"
OPERATOR_FILE = FOLDER + "/operator.json"
# The modification time of this file says when the lease ends. A lease outlasts any one command.
LEASE = FOLDER + "/lease"
LEASE_SECONDS = 1200
# The lease lasts at least until the modification time of this file.
HOLD = FOLDER + "/hold"
# This file has the state of a pending switch. While it exists, the forwarder starts the agent.
PENDING = FOLDER + "/pending"

_locks: dict[str, int] = {}


def begin(owner: str) -> None:
    """Drains the node until `end(owner)` or process exit. `owner` names the lock file."""
    if owner in _locks:
        return
    files.make_dirs(FOLDER)
    # Lock the file under a temporary name, to avoid racing with the forwarder's test of the lock.
    temporary = f"{FOLDER}/{owner}.new"
    files.remove_tree(temporary)
    handle = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644)
    fcntl.flock(handle, fcntl.LOCK_EX)
    os.replace(temporary, f"{FOLDER}/{owner}.lock")
    _locks[owner] = handle


def end(owner: str) -> None:
    """Ends the drain of `begin(owner)`, if there is one. An operator's drain stays."""
    handle = _locks.pop(owner, None)
    if handle is not None:
        os.close(handle)
        files.remove_tree(f"{FOLDER}/{owner}.lock")


def _end_of(path: str) -> float:
    try:
        return os.stat(path).st_mtime
    except OSError:
        return 0


def _set_end(path: str, until: float) -> None:
    if until <= time.time():
        files.remove_tree(path)
        return
    if not os.path.exists(path):
        files.make_dirs(FOLDER)
        files.write(path, b"")
    os.utime(path, (until, until))


def renew_lease(latest: float = float("inf")) -> None:
    _set_end(LEASE, max(_end_of(HOLD), min(latest, time.time() + LEASE_SECONDS)))


def end_lease() -> None:
    renew_lease(0)


def has_lease() -> bool:
    return _end_of(LEASE) > time.time()


def awaits_switch() -> bool:
    """Tells whether the lease is about to end by itself, unlike that on withdrawn code."""
    return has_lease() and files.text_of(PENDING) != "run-awaited"


def hold(seconds: float) -> None:
    until = time.time() + min(seconds, LEASE_SECONDS)
    _set_end(HOLD, until)
    _set_end(LEASE, max(until, _end_of(LEASE)))


def end_hold() -> None:
    """The lease stays until its own end, or until `end_lease`."""
    files.remove_tree(HOLD)


def end_for_switch(request: dict[str, object]) -> None:
    """Lets the next daemon claim. After a pending switch, a command may still want it idle."""
    if not request.get("isPending"):
        end_hold()
    end_lease()


def fact() -> dict[str, str | None] | None:
    """Returns the operator's drain, or None."""
    if not os.path.exists(OPERATOR_FILE):
        return None
    since: str | None
    operator: str | None
    try:
        record = json.loads(files.text_of(OPERATOR_FILE))
        since, operator = str(record["since"])[:40], str(record["operator"])[:128]
    except (ValueError, KeyError, TypeError):
        # A damaged file still drains the node: the forwarder only checks that it exists.
        since = operator = None
    return {"since": since, "operator": operator, "forwarder": _forwarder_state()}


def _forwarder_state() -> str:
    if not forwarder_status.is_installed():
        return "absent"
    summary = forwarder_status.summary()
    if not summary:
        return "silent"
    return "enforcing" if summary.get("drained") is True else "outdated"


def perform(run: Run, request: dict[str, object]) -> None:
    """Runs the phase `drain`. The request has `action` ("begin" or "end") and `operator`."""
    if request.get("action") == "end":
        run.step("drain", files.remove_tree, OPERATOR_FILE)
    else:
        run.step("drain", _record, request)


def _record(request: dict[str, object]) -> tuple[str, str] | None:
    if request.get("action") != "begin":
        raise Failed(f"unknown action {request.get('action')!r}")
    if os.path.exists(OPERATOR_FILE):
        return None
    files.make_dirs(FOLDER)
    record = {"since": now(), "operator": request.get("operator") or "unknown"}
    files.write(OPERATOR_FILE, json.dumps(record).encode())
    return "takes work", "drained"
