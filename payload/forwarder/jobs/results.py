"""
Delivers this node's job results to the leader, with retries. The daemon reports each result only
once (POST /work/complete), and the leader fetches a trained model only after that report.

The leader does not check who sends a report, so a late one could complete a job that was given to
another node. A report is therefore resent only while the queue shows the job as claimed by us.

A failure (POST /work/fail) is sent once, without this node's secret variables: the leader stores
and shows the error, and may not know those secrets.
"""

from __future__ import annotations

import json
import os
import time
from typing import Any

from forwarder import disk_thread
from forwarder.http.exchange import Exchange
from forwarder.jobs.claims import FAIL
from forwarder.jobs.drain import JSON, send_whole
from forwarder.jobs.failures import without_secrets
from forwarder.jobs.leader_queue import LeaderQueue
from forwarder.jobs.result_store import MAX_TEXT, UNSENT, Result, ResultStore, read_report, shown_id
from forwarder.routing.own_request import Answer, NoAnswer

COMPLETE = b"/work/complete"
MAX_REPORT_BYTES = 1 << 20
# Each wait for the disk, before and after a report is sent, is limited to this time.
DISK_SECONDS = 4.0
FIRST_RETRY, MAX_RETRY = 1.0, 15.0
# If the response to a report was lost, the leader's history shows whether the report arrived.
HISTORY = b"/work/history?status=completed&limit=500"
SHOWN = 8
# These headers are not forwarded. With Accept-Encoding, Cloudflare would compress the response.
DROPPED_HEADERS = {b"host", b"content-length", b"expect", b"accept-encoding"}


class Results:
    """Stores and resends reports."""

    def __init__(self, fleet: Any, queue: LeaderQueue) -> None:
        self._fleet = fleet
        self._queue = queue
        self._store = ResultStore(os.path.join(fleet.state or os.devnull, "results"))
        self._in_flight: set[str] = set()
        self._retry_at, self._backoff = 0.0, FIRST_RETRY

    @staticmethod
    def is_report(exchange: Exchange) -> bool:
        request, length = exchange.request, exchange.body.length
        is_ending = request.method == b"POST" and request.target in (COMPLETE, FAIL)
        return is_ending and 0 < (length or 0) <= MAX_REPORT_BYTES

    async def pass_on(self, exchange: Exchange, receiver: str) -> None:
        """Stores the daemon's report, then forwards it. Responds with 202 if it must be resent."""
        body = bytearray()
        exchange.client.patience = exchange.stall
        await exchange.client.pump(exchange.body, None, tee=body.extend)
        exchange.client.patience = None
        lines = exchange.request.lines(DROPPED_HEADERS)
        target, node, result = exchange.request.target, self._fleet.settings.node, None
        if target == FAIL:
            body[:] = without_secrets(bytes(body), self._fleet.settings.release_file)
        else:
            result = read_report(bytes(body), node, self._queue.credentials(lines))
        if result is not None:
            self._store.put(result)
            self._in_flight.add(result.work_id)
        self._fleet.claims.reported(bytes(body))
        answer = None
        try:
            await disk_thread.catch_up(DISK_SECONDS)
            answer = await self._queue.send(receiver, b"POST " + target, lines, bytes(body))
            reason = answer.describe()
        except NoAnswer as error:
            reason = str(error)
        finally:
            self._in_flight.discard(result.work_id if result else "")
        if result is not None and answer is not None and is_accepted(answer):
            self._forget(result)
        elif result is not None:
            self._defer(result, f"{receiver}: {reason}")
            self._retry_at, self._backoff = 0.0, FIRST_RETRY
        await disk_thread.catch_up(DISK_SECONDS)
        if answer is not None and (result is None or answer.status == 200):
            exchange.client.send(answer.raw)
        elif result is None:
            exchange.refuse(502, reason)
        else:
            kept = json.dumps({"status": "kept", "reason": reason, "by": "forwarder"})
            send_whole(exchange, b"HTTP/1.1 202 Accepted", [JSON], kept.encode())

    async def deliver(self) -> None:
        """Resends the waiting results, with exponential backoff between attempts."""
        self._store.expire()
        waiting = [
            result
            for result in self._store.all()
            if not result.is_refused and result.work_id not in self._in_flight
        ]
        if not waiting or self._fleet.settings is None or time.monotonic() < self._retry_at:
            return
        leader = self._queue.leader()
        try:
            await self._deliver_to(leader, waiting)
        except NoAnswer as error:
            for result in self._store.all():
                if result in waiting:
                    self._defer(result, f"{leader}: {error}" if leader else "no leader is known")
        self._retry_at = time.monotonic() + self._backoff
        self._backoff = min(MAX_RETRY, 2 * self._backoff)

    def has(self, work_id: str) -> bool:
        return any(one.work_id == work_id and not one.is_refused for one in self._store.all())

    def report(self) -> dict[str, object]:
        """Returns the counts and the newest results for the status, those with a model first."""
        # Leave out the reports whose first attempt is still in flight.
        results = [one for one in self._store.all() if one.work_id not in self._in_flight]
        refused = sum(result.is_refused for result in results)
        shown = sorted(results, key=lambda result: (result.model is None, -result.kept_at))[:SHOWN]
        return {
            "waiting": len(results) - refused,
            "refused": refused,
            "newest": [
                {
                    "workId": shown_id(result.work_id),
                    "model": result.model,
                    "ageSeconds": max(0, int(time.time() - result.kept_at)),
                    "refused": result.is_refused,
                    "reason": result.reason,
                }
                for result in shown
            ],
        }

    async def _deliver_to(self, leader: str, waiting: list[Result]) -> None:
        node = self._fleet.settings.node
        for result in waiting:
            lines = [line.encode("latin-1") for line in result.credentials]
            claimant = claimant_of(result, await self._queue.running(leader, lines))
            if claimant == node:
                await self._resend(result, leader, lines)
                continue
            history = await self._queue.send(leader, b"GET " + HISTORY, lines)
            if history.status >= 500:
                raise NoAnswer(history.describe())
            if claimant_of(result, history.fields.get("history")) == node:
                self._delivered(result, leader)
            elif claimant is None:
                self._refuse(result, f"the queue of {leader} no longer has this node's claim")
            else:
                self._refuse(result, f"{claimant} has the job now")

    async def _resend(self, result: Result, leader: str, lines: list[bytes]) -> None:
        answer = await self._queue.send(
            leader, b"POST " + COMPLETE, [*lines, JSON], result.body.encode()
        )
        if is_accepted(answer):
            self._delivered(result, leader)
        elif answer.status in (200, 400):
            self._refuse(result, f"{leader}: {answer.describe()}")
        else:
            raise NoAnswer(answer.describe())

    def _defer(self, result: Result, reason: str) -> None:
        if result.reason == UNSENT:
            self._log_event("result kept", result, reason)
        if reason[:MAX_TEXT] != result.reason:
            self._store.put(result._replace(reason=reason[:MAX_TEXT]))

    def _delivered(self, result: Result, leader: str) -> None:
        self._log_event("result delivered", result, f"to {leader}")
        self._forget(result)

    def _forget(self, result: Result) -> None:
        """Removes a delivered result, and any refused results with the same model path."""
        for other in self._store.all():
            if other.work_id == result.work_id or other.is_refused and other.model == result.model:
                self._store.remove(other)

    def _refuse(self, result: Result, reason: str) -> None:
        self._log_event("result not delivered", result, reason)
        if result.model is None:
            self._store.remove(result)
        else:
            self._store.put(result._replace(reason=reason[:MAX_TEXT], is_refused=True))

    def _log_event(self, what: str, result: Result, reason: str) -> None:
        self._fleet.events.add(what, reason=f"{result.model or result.work_id}: {reason}")


def is_accepted(answer: Answer) -> bool:
    """Tells whether the leader accepted a report. An unknown job gets a 200 with `failed`."""
    return answer.status == 200 and answer.fields.get("status") != "failed"


def claimant_of(result: Result, jobs: object) -> str | None:
    for job in jobs if isinstance(jobs, list) else []:
        if isinstance(job, dict) and job.get("work_id") == result.work_id:
            return str(job.get("claimed_by"))[:MAX_TEXT]
    return None
