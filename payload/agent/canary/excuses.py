"""
A good daemon sometimes sends no request, and the canary must not reject its release for that. This
lists the harmless reasons (excuses), and the checks that each one covers.
Example: The new daemon has got a job. That excuses its missing claims, but not missing heartbeats.
Rules: components/fleet/rollout/README.md
"""

from __future__ import annotations

from typing import Callable, NamedTuple

# The daemon asks for work, sends heartbeats, and follows the planned leader.
CLAIMS, HEARTBEATS, FOLLOWING = "claims", "heartbeats", "following"


class Sample(NamedTuple):
    """Records the daemon's requests since its start, and any reason why it may be sending none."""

    at: float
    uptime: float = 0
    claims: tuple[float, ...] = ()
    heartbeats: tuple[float, ...] = ()
    # The last claim's outcome is `job`, `no-job`, `refused` or `unanswered`.
    last_claim: str | None = None
    # These claims got a job.
    job_claims: tuple[float, ...] = ()
    why_unobserved: str | None = None
    why_busy: str | None = None
    why_no_claims: str | None = None
    is_isolated: bool = False
    # The daemon is connecting to an unresponsive address, which delays its heartbeats.
    is_dialling: bool = False
    # The daemon names this leader, and its forwarder reaches the daemons of these nodes.
    leader: str | None = None
    reachable: frozenset[str] = frozenset()
    # following.py adds this.
    why_leader_away: str | None = None


class Excuses(NamedTuple):
    """Holds reasons, valid for the whole soak, why the new daemon need not send a request."""

    claims: str | None = None
    heartbeats: str | None = None


class Excuse(NamedTuple):
    covers: tuple[str, ...]
    # Returns the reason as a text if it applies to the sample, and otherwise None.
    reason: Callable[[Sample, Excuses], str | None]


def _had_job(sample: Sample, _: Excuses) -> str | None:
    return "it had a job" if sample.claims and sample.last_claim == "job" else None


def _was_refused(sample: Sample, _: Excuses) -> str | None:
    is_unserved = sample.claims and sample.last_claim not in ("job", "no-job")
    return "the leader did not serve them" if is_unserved else None


def _was_isolated(sample: Sample, _: Excuses) -> str | None:
    return "no voter could be reached" if sample.is_isolated else None


def _was_dialling(sample: Sample, _: Excuses) -> str | None:
    # The first heartbeat comes before any dial that could hang.
    is_waiting = sample.heartbeats and sample.is_dialling
    return "the daemon may have waited for an address that does not answer" if is_waiting else None


# If several apply, the result names the first.
EXCUSES = {
    "other claims": Excuse((CLAIMS,), lambda _, lasting: lasting.claims),
    "other heartbeats": Excuse((HEARTBEATS,), lambda _, lasting: lasting.heartbeats),
    "job": Excuse((CLAIMS,), _had_job),
    "isolated": Excuse((HEARTBEATS,), _was_isolated),
    "dialling": Excuse((HEARTBEATS,), _was_dialling),
    "unobserved": Excuse((CLAIMS, HEARTBEATS, FOLLOWING), lambda one, _: one.why_unobserved),
    "drained or leaderless": Excuse((CLAIMS,), lambda one, _: one.why_no_claims),
    "busy": Excuse((CLAIMS,), lambda one, _: one.why_busy),
    "refused": Excuse((CLAIMS,), _was_refused),
    "leader away": Excuse((FOLLOWING,), lambda one, _: one.why_leader_away),
}


def excuse_for(check: str, sample: Sample, lasting: Excuses) -> str | None:
    reasons = (one.reason(sample, lasting) for one in EXCUSES.values() if check in one.covers)
    return next(filter(None, reasons), None)
