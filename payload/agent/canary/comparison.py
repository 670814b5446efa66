"""
Decides whether a new daemon release still sends the two periodic requests that the old one sent:
claims (requests to the fleet's leader for a job) and heartbeats to its peers.

`baseline_of` measures the old daemon's intervals. `Comparison` then receives samples of the new
daemon during the soak (the observation period), and fails it if either request stays missing
without a legitimate reason, such as a running job. Times are seconds on a monotonic clock.
"""

from __future__ import annotations

from typing import NamedTuple

CLAIM_SECONDS = 10.0
HEARTBEAT_SECONDS = 15.0
# The daemon waits this many intervals before its first claim.
WARM_UP_INTERVALS = 3
# A request has stopped once it is missing for this many intervals in a row without an explanation.
MISSED_INTERVALS = 3
SLACK_SECONDS = 5
# Heartbeats within this time of the first one belong to the burst at the daemon's start.
BURST_SECONDS = 12
# The daemon backs off for a while from peers that it could not reach.
BACKOFF_SECONDS = 60
TOO_SHORT = "the soak was too short"


class Sample(NamedTuple):
    """Records the daemon's requests since its start, and any reason why it may be sending none."""

    at: float
    uptime: float = 0
    claims: tuple[float, ...] = ()
    heartbeats: tuple[float, ...] = ()
    # The last claim's outcome is `job`, `no-job`, `refused` or `unanswered`.
    last_claim: str | None = None
    why_unobserved: str | None = None
    why_busy: str | None = None
    why_no_claims: str | None = None
    is_isolated: bool = False
    # The daemon is connecting to an unresponsive address, which delays its heartbeats.
    is_dialling: bool = False
    is_drained: bool = False
    # The daemon names this leader, and its forwarder reaches the daemons of these nodes.
    leader: str | None = None
    reachable: frozenset[str] = frozenset()


class Baseline(NamedTuple):
    """Holds the old daemon's interval for each kind of request, or None if it sent none."""

    claims: float | None = None
    heartbeats: float | None = None


class Excuses(NamedTuple):
    """Holds reasons, valid for the whole soak, why the new daemon need not send a request."""

    claims: str | None = None
    heartbeats: str | None = None


def _gaps(times: tuple[float, ...]) -> list[float]:
    return sorted(later - earlier for earlier, later in zip(times, times[1:]))


def baseline_of(sample: Sample) -> Baseline:
    """Measures the old daemon's intervals. Requests that it no longer sends are not required."""
    claims = heartbeats = None
    if len(sample.claims) > 1 and sample.last_claim != "refused":
        # A long gap usually means that a job ran. Trust it only if the two shortest gaps agree.
        shortest = _gaps(sample.claims)[:2]
        is_regular = sample.last_claim != "job" and shortest[-1] - shortest[0] < SLACK_SECONDS
        interval = max(CLAIM_SECONDS, shortest[0]) if is_regular else CLAIM_SECONDS
        is_recent = sample.at - sample.claims[-1] < MISSED_INTERVALS * interval
        claims = interval if is_recent or sample.why_busy or sample.last_claim == "job" else None
    if sample.heartbeats and sample.heartbeats[-1] - sample.heartbeats[0] >= BURST_SECONDS:
        gaps = _gaps(sample.heartbeats)
        interval = max(HEARTBEAT_SECONDS, gaps[len(gaps) // 2])
        is_recent = sample.at - sample.heartbeats[-1] < MISSED_INTERVALS * max(interval, gaps[-1])
        heartbeats = interval if is_recent else None
    return Baseline(claims, heartbeats)


class Silence:
    """
    Measures for how long one kind of request has been missing without a legitimate reason. An
    `excuse` is a reason that holds for the whole soak; an `explanation` holds for one sample.
    """

    def __init__(self, interval: float, began: float, excuse: str | None) -> None:
        self.interval = interval
        self.last_request: float | None = None
        self.explanation = excuse
        self.seconds = self.longest = 0.0
        self._silent_since, self._excuse = began, excuse
        self._unexplained_at: float | None = None
        self.awaits_first = False

    def ignore_until(self, moment: float) -> None:
        self._silent_since = max(self._silent_since, moment)

    def update(self, now: float, requests: tuple[float, ...], explanation: str | None) -> None:
        # Request times jitter between samples, so only one that is over a second later is new.
        if requests and (self.last_request is None or requests[-1] > self.last_request + 1):
            self.last_request = self._silent_since = requests[-1]
            self.longest = 0.0
        if self._excuse or explanation:
            self.explanation = self._excuse or explanation
            self.ignore_until(now)
        else:
            self._unexplained_at = now
        # The first request is worth waiting for if a recent sample had no reason for the silence,
        # and any warm-up or back-off period is about to end.
        self.awaits_first = (
            self.last_request is None
            and self._unexplained_at is not None
            and now - self._unexplained_at < CLAIM_SECONDS
            and self._silent_since - now < WARM_UP_INTERVALS * CLAIM_SECONDS
        )
        self.seconds = max(0.0, now - self._silent_since)
        self.longest = max(self.longest, self.seconds)

    def has_stopped(self) -> bool:
        return self.longest >= MISSED_INTERVALS * self.interval

    def is_overdue(self) -> bool:
        allowed = 0 if self.last_request is None else self.interval + SLACK_SECONDS
        return self.has_stopped() or self.seconds > allowed


class Comparison:
    """Tracks the new daemon's claims and heartbeats, and compares them with the baseline."""

    def __init__(self, baseline: Baseline, began: float, excuses: Excuses) -> None:
        def silence(known: float | None, usual: float, excuse: str | None) -> Silence:
            unknown = "none were counted before the switch"
            return Silence(known or usual, began, excuse if known else unknown)

        self._claims = silence(baseline.claims, CLAIM_SECONDS, excuses.claims)
        self._heartbeats = silence(baseline.heartbeats, HEARTBEAT_SECONDS, excuses.heartbeats)
        self._heartbeat_interval = self._heartbeats.interval
        self._began = began
        self._first_heartbeat: float | None = None
        self._claim_was_served = False

    def add(self, sample: Sample) -> None:
        self._add_heartbeats(sample)
        self._add_claims(sample)

    def _add_heartbeats(self, sample: Sample) -> None:
        silence, why = self._heartbeats, sample.why_unobserved
        if sample.heartbeats and self._first_heartbeat is None:
            self._first_heartbeat = sample.heartbeats[0]
        # The first heartbeat is due right after the start, however long the baseline's interval is.
        has_begun = self._first_heartbeat is not None
        silence.interval = self._heartbeat_interval if has_begun else HEARTBEAT_SECONDS
        if sample.is_isolated:
            why = "no voter could be reached"
        elif has_begun and sample.is_dialling:
            why = "the daemon may have waited for an address that does not answer"
        silence.update(sample.at, sample.heartbeats, why)
        if sample.is_isolated:
            silence.ignore_until(sample.at + BACKOFF_SECONDS)

    def _add_claims(self, sample: Sample) -> None:
        silence = self._claims
        why = sample.why_unobserved or sample.why_no_claims or sample.why_busy
        if sample.claims:
            self._claim_was_served |= sample.last_claim in ("job", "no-job")
            if sample.last_claim == "job":
                why = "it had a job"
            elif sample.last_claim != "no-job":
                why = why or "the leader did not serve them"
        elif silence.last_request is None:
            # The daemon starts its loops with its first heartbeat, which is late on a busy machine.
            start = self._began if self._first_heartbeat is None else self._first_heartbeat
            silence.ignore_until(start + WARM_UP_INTERVALS * silence.interval)
        silence.update(sample.at, sample.claims, why)

    def excuse_claims(self, why: str) -> None:
        """Explains afterwards why claims have been missing so far."""
        self._claims.longest, self._claims.explanation = 0.0, why

    def is_undecided(self) -> bool:
        """Tells whether a request is due, so that watching for longer would show more."""
        return any(one.is_overdue() or one.awaits_first for one in (self._claims, self._heartbeats))

    def stopped(self) -> list[str]:
        """Returns the kinds of request that the daemon has stopped sending."""
        silences = {"claims": self._claims, "heartbeats": self._heartbeats}
        return [name for name, silence in silences.items() if silence.has_stopped()]

    def failure(self) -> str | None:
        """Says what the daemon has stopped doing, or returns None without clear evidence."""
        stopped = [
            f"{text.format(silence.longest)} (before: every {interval:.0f} s)"
            for text, silence, interval in (
                ("sent no heartbeat for {:.0f} s", self._heartbeats, self._heartbeat_interval),
                ("asked for no work in {:.0f} idle seconds", self._claims, self._claims.interval),
            )
            if silence.has_stopped()
        ]
        return f"the daemon answers, but {' and '.join(stopped)}" if stopped else None

    def not_shown(self) -> dict[str, str]:
        """Explains, for each kind of request that could not be verified, why not."""
        first, last = self._first_heartbeat, self._heartbeats.last_request
        recurs = first is not None and last is not None and last - first >= BURST_SECONDS
        return {
            name: silence.explanation or TOO_SHORT
            for name, silence, was_seen in (
                ("claims", self._claims, self._claim_was_served),
                ("heartbeats", self._heartbeats, recurs),
            )
            if not was_seen or silence.is_overdue()
        }
