"""
Reads and interprets what the runner of a team's service (payload/services/runner.py) has recorded.
The supervisor sees only the runner, which also runs while the program waits or is about to crash.
"""

from __future__ import annotations

import json

from agent.paths import SUPPORT

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# This comes before the team's name, so that it never collides with a support service, also a future
# one.
PREFIX = "team-"
# So many exits in so many seconds are a crash loop.
LOOP_EXITS, LOOP_SECONDS = 3, 600


def path_of(name: str) -> str:
    return f"{SUPPORT}/{name}/state/record.json"


def load(name: str) -> dict[str, Any]:
    """
    Reads a service's record, which has `state` (running, ended, standby or waiting), `since`,
    `why`, `exits`, `ending` and `output`.
    """
    try:
        with open(path_of(name), "rb") as stream:
            record = json.loads(stream.read(65536))
    except (OSError, ValueError):
        return {}
    return record if isinstance(record, dict) else {}


def recent_exits(record: dict[str, Any], now: float) -> list[float]:
    return [at for at in record.get("exits", []) if now - at < LOOP_SECONDS]


def condition(supervised: str, record: dict[str, Any], start_seconds: int, now: float) -> str:
    """
    Returns running, standby, crashed, stopped or absent. `supervised` is the state that the
    supervisor reports.
    """
    if supervised in ("absent", "stopped"):
        return supervised
    state = record.get("state")
    if supervised in ("restarting", "failed") or state == "ended":
        return "crashed"
    if state in ("standby", "waiting"):
        return "standby" if state == "standby" else "stopped"
    exits = len(recent_exits(record, now))
    is_unproven = now - record.get("since", 0) < start_seconds
    return "crashed" if exits >= LOOP_EXITS or (exits and is_unproven) else "running"
