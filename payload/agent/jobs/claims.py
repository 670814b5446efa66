"""
Reads the forwarder's record of claims: the trainings and evaluations that the daemon has got from
the leader, and whose results it has not reported yet. A restart would lose them.
Example: An evaluation has no process of its own, so only its claim shows that w1 is busy.
Rules: components/features/busy/README.md
"""

from __future__ import annotations

import json

from agent.network import forwarder_status
from agent.system import files

# The daemon may fetch data for this long before it starts the process of a training.
FETCH_SECONDS = 600

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import TypedDict

    class Claim(TypedDict):
        """forwarder/jobs/claims.py explains the fields."""

        key: str
        workId: str
        kind: str
        claimedAt: float
        beganAt: float
        isAwaited: bool


def are_tracked() -> bool:
    """Tells whether this host has a forwarder and `p2p:busyWorkers: drain`."""
    try:
        settings = json.loads(files.text_of(forwarder_status.FOLDER + "/settings.json"))
        return settings["tracksJobs"] is True
    except (KeyError, TypeError, ValueError):
        return False


def recorded() -> list[Claim]:
    """Returns the open claims, the oldest first."""
    return list(forwarder_status.summary().get("claims", []))


def read() -> list[Claim]:
    """Returns the open claims, unless `p2p:busyWorkers: defer` says that nothing waits for them."""
    return recorded() if are_tracked() else []


def in_progress(claims: list[Claim], daemon_start: float) -> Claim | None:
    """Returns the job that the running daemon waits for. The rest of a batch has not begun."""
    return next((c for c in claims if c["isAwaited"] and c["claimedAt"] >= daemon_start), None)
