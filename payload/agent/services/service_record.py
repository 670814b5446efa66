"""
Reads the status file of a user-defined service, which its wrapper (services/runner.py) writes. The
supervisor sees only the wrapper, so it cannot tell whether the program itself is running.
"""

from __future__ import annotations

import json

from agent.paths import SUPPORT

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# LOOP_EXITS exits within LOOP_SECONDS count as a crash loop.
LOOP_EXITS, LOOP_SECONDS = 3, 600


def path_of(name: str) -> str:
    return f"{SUPPORT}/{name}/state/record.json"


def load(name: str) -> dict[str, Any]:
    """
    Reads a service's status file, which has the keys `state` (running, ended, standby or waiting),
    `since`, `why`, `exits`, `ending` and `output`.
    """
    try:
        with open(path_of(name), "rb") as stream:
            record = json.loads(stream.read(65536))
    except (OSError, ValueError):
        return {}
    return record if isinstance(record, dict) else {}


def recent_exits(record: dict[str, Any], now: float) -> list[float]:
    return [exit_time for exit_time in record.get("exits", []) if now - exit_time < LOOP_SECONDS]


def condition(supervisor_state: str, record: dict[str, Any], start_seconds: int, now: float) -> str:
    """Returns the service's condition: running, standby, crashed, stopped or absent."""
    if supervisor_state in ("absent", "stopped"):
        return supervisor_state
    state = record.get("state")
    if supervisor_state in ("restarting", "failed") or state == "ended":
        return "crashed"
    if state in ("standby", "waiting"):
        return "standby" if state == "standby" else "stopped"
    exits = len(recent_exits(record, now))
    is_starting = now - record.get("since", 0) < start_seconds
    return "crashed" if exits >= LOOP_EXITS or (exits and is_starting) else "running"
