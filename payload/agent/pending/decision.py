"""Decides what a pending switch does next, from what the host has observed. Pure."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, NamedTuple, TypedDict

if TYPE_CHECKING:
    from agent.pending.record import Pending

# A job that was claimed just before the drain, or has just ended, gets this long to show itself.
QUIET_SECONDS = 8
# After its process has ended, the daemon gets this long to report a training.
REPORT_SECONDS = 90
# The daemon gives up an upload after 600 s.
UPLOAD_SECONDS = 630
# The drain outlasts a restart of the leader, but not a long silence.
SILENCE_SECONDS = 600
# The leader's clock and ours may drift apart by this much while a switch waits.
DRIFT_SECONDS = 5
# A clock that was set back by more than this can no longer tell when the switch expires.
CLOCK_SECONDS = 3600


class LeaderRelease(TypedDict, total=False):
    commit: str | None
    switchAgeSeconds: float
    rollbackAgeSeconds: float
    isInDoubt: bool


class Ping(TypedDict, total=False):
    node: str
    daemon: str
    release: LeaderRelease | None


class Observed(NamedTuple):
    now: float
    # The release in use, the staged code and the secret files are as the run has left them.
    is_as_armed: bool
    # An operator has drained the host, or its daemon does not run.
    is_out_of_service: bool
    # This is the leader's answer to a ping, or None if it gave none.
    leader: Ping | None
    has_job: bool
    awaits_report: bool
    is_transferring: bool


def state_of(pending: Pending, seen: Observed) -> str:
    if not pending["armedAt"] - CLOCK_SECONDS <= seen.now < pending["expiresAt"]:
        return "expired"
    if not seen.is_as_armed:
        return "outdated"
    if seen.is_out_of_service:
        return "out-of-service"
    return leader_obstacle(pending, seen) or ("job" if seen.has_job else "report")


def leader_obstacle(pending: Pending, seen: Observed) -> str | None:
    """Checks the leader, whose release is all that tells an unreachable host of a rollback."""
    if seen.leader is None or seen.leader.get("daemon") != "up":
        return "leader-silent"
    release = seen.leader.get("release")
    if not isinstance(release, dict) or seen.leader.get("node") != pending["leader"]:
        return "leader-differs"
    rolled_back_at = seen.now - release.get("rollbackAgeSeconds", math.inf)
    switched_at = seen.now - release.get("switchAgeSeconds", math.inf)
    is_superseded = pending["isLeaderDone"] and switched_at > pending["armedAt"] + DRIFT_SECONDS
    if is_superseded or rolled_back_at >= pending["runBeganAt"]:
        return "leader-differs"
    if release.get("isInDoubt"):
        return "leader-silent"
    return None if release.get("commit") == pending["commit"] else "leader-differs"


def drains(pending: Pending, now: float, is_drained: bool) -> bool:
    """Tells whether the host keeps new jobs away in its present state."""
    if pending["state"] == "leader-silent":
        return is_drained and now - pending["since"] < SILENCE_SECONDS
    # A daemon that comes back, as after a reboot, must not claim before the next look.
    return pending["state"] in ("job", "report", "out-of-service")


def is_due(pending: Pending, seen: Observed) -> bool:
    """Tells whether the last job has had the time for its upload and its report."""
    wait = REPORT_SECONDS if seen.awaits_report else QUIET_SECONDS
    if seen.is_transferring:
        wait = UPLOAD_SECONDS
    return pending["state"] == "report" and seen.now - pending["since"] >= wait
