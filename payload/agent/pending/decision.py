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
# A switch waits this long for a leader that does not answer, and a drain for one that is in doubt.
SILENCE_SECONDS = 600
# The leader's clock and ours may drift apart by this much while a switch waits.
DRIFT_SECONDS = 5
# A clock that was set back by more than this can no longer tell when the switch expires.
CLOCK_SECONDS = 3600


class LeaderRelease(TypedDict, total=False):
    commit: str | None
    deploy: str  # This is the ID of the deploy that has brought it.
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
    """Returns the switch's state, given the leader's answer and the earlier ones."""
    pending = after_ping(pending, seen)
    if not pending["armedAt"] - CLOCK_SECONDS <= seen.now < pending["expiresAt"]:
        return "expired"
    if not seen.is_as_armed:
        return "outdated"
    if pending["returnsTo"] == "":
        return "outdated" if pending["veto"] else "run-awaited"
    if seen.is_out_of_service:
        return "out-of-service"
    if veto := pending["veto"]:
        is_lasting = veto == "leader-silent" and seen.now - pending["vetoedAt"] >= SILENCE_SECONDS
        return "run-awaited" if is_lasting and pending["withdrawn"] else veto
    if seen.has_job:
        return "job"
    silent_since = pending["silentSince"]
    is_waiting = silent_since is not None and seen.now - silent_since < SILENCE_SECONDS
    return "leader-silent" if is_waiting and not pending["isWayBack"] else "report"


def after_ping(pending: Pending, seen: Observed) -> Pending:
    """Returns the switch with what the leader has answered. Without an answer, a veto stays."""
    earlier = pending.get("veto")
    veto = earlier if seen.leader is None else veto_of(pending, seen)
    is_up = seen.leader is not None and seen.leader.get("daemon") == "up"
    return {
        **pending,
        "veto": veto,
        "vetoedAt": pending.get("vetoedAt", 0) if veto == earlier else seen.now,
        "silentSince": None if is_up else pending.get("silentSince") or seen.now,
    }


def leader_release(pending: Pending, seen: Observed) -> LeaderRelease | None:
    release = seen.leader.get("release") if seen.leader else None
    is_planned = seen.leader is not None and seen.leader.get("node") == pending["leader"]
    return release if is_planned and isinstance(release, dict) else None


def has_later_deploy(pending: Pending, release: LeaderRelease) -> bool:
    return bool(pending["lastDeploy"]) and release.get("deploy", "") > (pending["lastDeploy"] or "")


def is_wanted_again(pending: Pending, release: LeaderRelease | None, commit: str | None) -> bool:
    """Tells whether a later deploy has this commit, which a rollback has taken back."""
    if release is None:
        return False
    return has_later_deploy(pending, release) and commit in (None, release.get("commit"))


def has_same_deploy(pending: Pending, release: LeaderRelease) -> bool:
    return pending["deploy"] is not None and release.get("deploy") == pending["deploy"]


def is_superseded(pending: Pending, release: LeaderRelease, now: float) -> bool:
    """Tells whether the fleet wants something else by now. Only the leader can tell a host that."""
    rolled_back_at = now - release.get("rollbackAgeSeconds", math.inf)
    switched_at = now - release.get("switchAgeSeconds", math.inf)
    is_rolled_back = rolled_back_at >= pending["runBeganAt"]
    if has_same_deploy(pending, release):
        # A rollback to this release has ended with a switch. One away from it is yet to finish.
        return is_rolled_back and rolled_back_at > switched_at
    # Older leaders name no deploy, and the last one need not have changed the leader.
    has_switched = pending["isLeaderDone"] and switched_at > pending["armedAt"] + DRIFT_SECONDS
    return has_later_deploy(pending, release) or is_rolled_back or has_switched


def veto_of(pending: Pending, seen: Observed) -> str | None:
    """Returns the state in which the leader's answer holds the switch, or None if it does not."""
    release, withdrawn = leader_release(pending, seen), pending["withdrawn"]
    if pending["isWayBack"]:
        left = withdrawn or (pending["spec"].get("deploy") or {}).get("from", {})
        return "leader-differs" if is_wanted_again(pending, release, left.get("commit")) else None
    if release is None or is_superseded(pending, release, seen.now):
        may_work = withdrawn is None or is_wanted_again(pending, release, withdrawn["commit"])
        return "leader-differs" if may_work else "run-awaited"
    return "leader-silent" if release.get("isInDoubt") else None


def drains(pending: Pending, seen: Observed, is_drained: bool) -> bool:
    """Tells whether the host keeps new jobs away in its present state."""
    if pending["state"] == "leader-silent":
        # A leader in doubt lets a drain go on for a while, but begins none.
        heard = after_ping(pending, seen)
        is_brief = seen.now - heard["vetoedAt"] < SILENCE_SECONDS
        return heard["veto"] is None or (is_drained and is_brief)
    # A daemon that comes back, as after a reboot, must not claim before the next look.
    return pending["state"] in ("job", "report", "out-of-service", "run-awaited")


def is_due(pending: Pending, seen: Observed) -> bool:
    """Tells whether the last job has had the time for its upload and its report."""
    wait = REPORT_SECONDS if seen.awaits_report else QUIET_SECONDS
    if seen.is_transferring:
        wait = UPLOAD_SECONDS
    return pending["state"] == "report" and seen.now - pending["since"] >= wait
