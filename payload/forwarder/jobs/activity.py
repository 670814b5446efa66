"""
Counts the traffic that shows whether this node's daemon works: the heartbeats and claims (requests
for a job) that it sends, and its responses to peers' claims and job starts. A rollout uses the
counts to decide whether a new release is healthy.
"""

from __future__ import annotations

import time
from collections import deque
from typing import Container, TypedDict

from forwarder.http.exchange import Exchange
from forwarder.jobs.drain import JOB_STARTS, is_for_peer, route_of

# Only the main worker loop's claims count. Those of other loops would hide that it has died.
CLAIMS = (b"/work/claim", b"/work/claim_batch")
HEARTBEATS = (b"/heartbeat", b"/relay/heartbeat")
# Requests within this time count as one round, such as a heartbeat to each peer.
ROUND_SECONDS = 2
KEPT_ROUNDS = 16
NO_CAPACITY = 429
# A healthy daemon may decline a job start with these HTTP statuses.
BUSY = (409, NO_CAPACITY, 503)
# A non-leader may answer a claim with a job from its fallback queue. That answer has this text.
FALLBACK = b'"autonomous_queue"'


class AnswersReport(TypedDict):
    served: int
    failedInARow: int
    lastStatus: int | None
    lastAgeSeconds: float | None
    servedAgeSeconds: float | None
    failingSeconds: float | None


def _age(moment: float | None) -> float | None:
    return None if moment is None else round(time.monotonic() - moment, 1)


class Answers:
    """Counts the daemon's answers to one kind of request."""

    def __init__(self) -> None:
        self._served = self._failed_in_a_row = 0
        self._last_status: int | None = None
        self._last_at: float | None = None
        self._served_at: float | None = None
        self._failing_since: float | None = None

    def add(self, status: int | None, is_fallback: bool = False) -> None:
        """Records an answer. `status` is None if the daemon gave none."""
        self._last_status, self._last_at = status, time.monotonic()
        if _is_served(status, is_fallback):
            self._served, self._served_at = self._served + 1, self._last_at
        elif status != NO_CAPACITY:
            self._failed_in_a_row += 1
            self._failing_since = self._failing_since or self._last_at
            return
        self._failed_in_a_row, self._failing_since = 0, None

    def report(self) -> AnswersReport:
        return {
            "served": self._served,
            "failedInARow": self._failed_in_a_row,
            "lastStatus": self._last_status,
            "lastAgeSeconds": _age(self._last_at),
            "servedAgeSeconds": _age(self._served_at),
            "failingSeconds": _age(self._failing_since),
        }


class Activity:
    """Keeps the counts in memory, so they begin anew when the forwarder restarts."""

    def __init__(self) -> None:
        self._claims_sent: deque[float] = deque(maxlen=KEPT_ROUNDS)
        # These are the rounds of claims that got a job, except the last round.
        self._job_claims: deque[float] = deque(maxlen=KEPT_ROUNDS)
        self._heartbeats_sent: deque[float] = deque(maxlen=KEPT_ROUNDS)
        self._claim_answers, self._start_answers = Answers(), Answers()
        # A daemon in good order refuses hosts that it does not know, so these leave them out.
        self._served_peers: set[str] = set()
        self._answers_to_served_peers = Answers()
        # These show a refusing leader that nobody can log in to.
        self._leader_answers = Answers()
        self._last_claim: Exchange | None = None
        # If the leader has no job, the daemon sends a second claim to another coordinator.
        self._second_claim: Exchange | None = None

    def sending(self, exchange: Exchange, peers: Container[str], is_to_leader: bool) -> None:
        """Counts an outgoing request, whether or not it will arrive."""
        route = route_of(exchange.request)
        if route in HEARTBEATS:
            _add_round(self._heartbeats_sent)
        elif route in CLAIMS and not is_for_peer(exchange.request, peers):
            if self._claims_sent and self._last_claim_outcome() == "job":
                self._job_claims.append(self._claims_sent[-1])
            _add_round(self._claims_sent)
            exchange.answer_start = bytearray()
            if is_to_leader:
                # A claim that got no answer may have failed on its path, so it does not count.
                if (last := self._last_claim) and last.status is not None:
                    self._leader_answers.add(last.status, _is_fallback(last))
                self._last_claim, self._second_claim = exchange, None
            else:
                self._second_claim = exchange

    def receiving(self, exchange: Exchange) -> None:
        """Starts capturing the response to a peer's claim, which `answered` will inspect."""
        if route_of(exchange.request) in CLAIMS:
            exchange.answer_start = bytearray()

    def answered(self, exchange: Exchange, peer: str) -> None:
        """Counts the response to a peer. Only one from the daemon itself can count as served."""
        route = route_of(exchange.request)
        if route in CLAIMS:
            status, is_fallback = exchange.status, _is_fallback(exchange)
            self._claim_answers.add(status, is_fallback)
            if _is_served(status, is_fallback):
                self._served_peers.add(peer)
            if peer in self._served_peers:
                self._answers_to_served_peers.add(status, is_fallback)
        elif route in JOB_STARTS and exchange.status not in (None, *BUSY):
            self._start_answers.add(exchange.status)

    def refusals_of_served_peers(self) -> int:
        """Returns how many claims in a row have failed, of peers that the daemon once served."""
        return self._answers_to_served_peers.report()["failedInARow"]

    def _last_claim_outcome(self) -> str | None:
        """Classifies the last claim to the leader, unless a second one is pending or got a job."""
        second = self._second_claim
        if second and second.status is None and not second.client.lost:
            return "unanswered"
        if second and (_is_fallback(second) or _outcome_of(second) == "job"):
            return "job"
        return _outcome_of(self._last_claim) if self._last_claim else None

    def report(self) -> dict[str, object]:
        """Returns the counts. The lists have the ages of the last rounds, the oldest first."""
        claims = {one: _age(one) for one in self._claims_sent}
        return {
            "claimsSent": list(claims.values()),
            "jobClaims": [age for one, age in claims.items() if one in self._job_claims],
            "heartbeatsSent": [_age(one) for one in self._heartbeats_sent],
            "lastClaim": self._last_claim_outcome(),
            "claims": self._claim_answers.report(),
            "leaderAnswers": self._leader_answers.report(),
            "jobStarts": self._start_answers.report(),
        }


def _is_served(status: int | None, is_fallback: bool) -> bool:
    return status is not None and status // 100 == 2 and not is_fallback


def _is_fallback(claim: Exchange) -> bool:
    # Search only before the "work" field, because the job itself may contain the same text.
    return FALLBACK in (claim.answer_start or b"").partition(b'"work"')[0]


def _outcome_of(claim: Exchange) -> str:
    """Classifies the answer to a claim. A daemon that got a job stops claiming while it works."""
    if claim.status is None:
        return "unanswered"
    if claim.status not in (200, NO_CAPACITY) or _is_fallback(claim):
        return "refused"
    is_empty = claim.status == NO_CAPACITY or b'"no_work' in (claim.answer_start or b"")
    return "no-job" if is_empty else "job"


def _add_round(rounds: deque[float]) -> None:
    now = time.monotonic()
    if not rounds or now - rounds[-1] >= ROUND_SECONDS:
        rounds.append(now)
