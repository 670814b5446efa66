"""
Records the trainings and evaluations that this node's daemon has claimed and not yet reported. An
evaluation runs in a thread of the daemon, so its claim is the only sign of it.
"""

from __future__ import annotations

import contextlib
import json
import time
from typing import Any, Container, NamedTuple

from forwarder import atomic, disk_thread
from forwarder.http.exchange import Exchange
from forwarder.jobs.activity import CLAIMS
from forwarder.jobs.drain import is_for_peer, join_chunks, route_of
from forwarder.jobs.result_store import shown_id
from forwarder.leader.leader_record import read_json

KINDS = {"training": "training", "gauntlet": "evaluation"}
FAIL = b"/work/fail"
MAX_ANSWER_BYTES = 1 << 20
MAX_CLAIMS = 32
# These are the queue's default time limit for a job, and the longest that is believed.
DEFAULT_SECONDS, MAX_SECONDS = 3600, 86400
MALFORMED = (AttributeError, KeyError, OverflowError, RecursionError, TypeError, ValueError)


class Claim(NamedTuple):
    work_id: str
    kind: str
    attempt: int
    claimed_at: float
    expires_at: float
    # The jobs of a batch run one after the other, so each begins at the report of the one before.
    began_at: float
    # The daemon's authentication headers are kept, unless the leader's forwarder adds the token.
    credentials: list[str]
    # A daemon that claims again has stopped waiting for this job, and will never report it.
    is_awaited: bool = True


class Claims:
    """Holds the open claims in memory, and saves them so that they outlast the forwarder."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._claims: list[Claim] = []
        stored: Any = read_json(path)
        with contextlib.suppress(*MALFORMED):
            self._claims = [Claim(**one) for one in stored if one["expires_at"] > time.time()]

    def all(self) -> list[Claim]:
        """Returns the claims that are within their time limit, the oldest first."""
        return [claim for claim in self._claims if claim.expires_at > time.time()]

    def sending(self, exchange: Exchange, peers: Container[str]) -> None:
        """Notes the daemon's next claim, whether or not a drain will keep it from the leader."""
        if route_of(exchange.request) in CLAIMS and not is_for_peer(exchange.request, peers):
            exchange.answer_limit = MAX_ANSWER_BYTES
            self._replace([claim._replace(is_awaited=False) for claim in self.all()])

    def answered(self, body: bytes, credentials: list[str]) -> None:
        """Records the jobs in the answer to a claim."""
        with contextlib.suppress(*MALFORMED):
            new = _claims_in(body, credentials)
            ids = {claim.work_id for claim in new}
            self._replace([*(one for one in self.all() if one.work_id not in ids), *new])

    def reported(self, body: bytes) -> None:
        """Closes the claim that a report of success or failure names."""
        with contextlib.suppress(*MALFORMED):
            work_id, now = json.loads(body)["work_id"], time.time()
            rest = [one for one in self.all() if one.work_id != work_id]
            if len(rest) < len(self.all()):
                self._replace([c._replace(began_at=now) if c.is_awaited else c for c in rest])

    def has(self, claim: Claim) -> bool:
        return any(key_of(one) == key_of(claim) for one in self.all())

    def forget(self, claim: Claim) -> None:
        self._replace([one for one in self.all() if key_of(one) != key_of(claim)])

    def report(self) -> list[dict[str, object]]:
        return [
            {
                "key": key_of(claim),
                "workId": shown_id(claim.work_id),
                "kind": claim.kind,
                "claimedAt": claim.claimed_at,
                "beganAt": claim.began_at,
                "isAwaited": claim.is_awaited,
            }
            for claim in self.all()
        ]

    def _replace(self, claims: list[Claim]) -> None:
        if claims != self._claims:
            self._claims = claims[-MAX_CLAIMS:]
            stored = [claim._asdict() for claim in self._claims]
            disk_thread.submit(lambda: atomic.write_json(self._path, stored, 0o600, durable=True))


def key_of(claim: Claim) -> str:
    """Identifies a claim. The same node may claim the same job again later."""
    return f"{claim.work_id[:80]} {claim.claimed_at}"


def _claims_in(body: bytes, credentials: list[str]) -> list[Claim]:
    answer = json.loads(body if body.lstrip().startswith(b"{") else join_chunks(body))
    now = time.time()
    return [
        Claim(
            work_id=str(job["work_id"]),
            kind=KINDS[job["work_type"]],
            attempt=int(job.get("attempts", 0)),
            claimed_at=now,
            expires_at=now + min(MAX_SECONDS, float(job.get("timeout_seconds") or DEFAULT_SECONDS)),
            began_at=now,
            credentials=credentials,
        )
        for job in answer.get("items") or [answer["work"]]
        if job.get("work_type") in KINDS
    ]
