"""Stores the host's pending switch. Only root can read or write it."""

from __future__ import annotations

import contextlib
import json
import os
import time

from agent.facts import forwarder_status
from agent.paths import STATE
from agent.phases import drain
from agent.release import release
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, TypedDict

    class Pending(TypedDict):
        spec: dict[str, Any]  # This is the input of `activate`.
        commit: str | None
        code: str  # This digest also covers the interpreter and the requirements.
        leader: str
        # The run left this release in use, and this commit and venv staged.
        release: str | None
        staged: list[str]
        # The leader had the run's release already, so any switch there belongs to a later run.
        isLeaderDone: bool
        runBeganAt: float
        armedAt: float
        expiresAt: float
        state: str  # components/host/facts/pending.ts lists the states.
        since: float
        error: str | None


FILE = STATE + "/pending-switch.json"
# While this file exists, the forwarder starts the agent at intervals.
MARKER = drain.FOLDER + "/pending"
ENDED = ("expired", "outdated", "failed")


def load() -> Pending | None:
    try:
        pending: Pending = json.loads(files.text_of(FILE))
        return pending if pending["spec"]["digest"] else None
    except (KeyError, TypeError, ValueError):
        return None


def save(pending: Pending) -> None:
    files.write(FILE, json.dumps(pending).encode(), 0o600)


def enter(pending: Pending, state: str, error: str | None = None) -> None:
    """Records a new state. A switch that has ended is kept only so that status can show it."""
    if state in ENDED:
        drain.end_lease()
        files.remove_tree(MARKER)
    if state != pending["state"]:
        pending.update({"state": state, "since": time.time(), "error": error and error[:300]})
        save(pending)


def remove() -> None:
    files.remove_tree(FILE)
    files.remove_tree(MARKER)


def announce(event: str) -> None:
    """Leaves the time of a switch or a rollback to the forwarder. The leader's tells workers."""
    with contextlib.suppress(OSError):
        files.write(f"{forwarder_status.FOLDER}/last-{event}", b"")


def fact() -> dict[str, object] | None:
    pending = load()
    if pending is None:
        return None
    state, left = pending["state"], pending["expiresAt"] - time.time()
    if state != "switching" and pending["release"] != release.current():
        return None
    if state not in ENDED and (left <= 0 or not os.path.exists(MARKER)):
        state = "expired" if left <= 0 else "outdated"
    return {
        "digest": pending["spec"]["digest"],
        "commit": pending["commit"],
        "code": pending["code"],
        "state": state,
        "error": pending["error"],
        "secondsLeft": max(0, int(left)),
    }
