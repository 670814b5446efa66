"""
Returns the jobs that a restart by the agent has ended to the leader's queue. The agent names their
claims in a file (agent/jobs/ended_jobs.py).

The only way back is POST /work/fail. It checks neither the job's state nor who holds the claim, and
drops a job on its last attempt for good. So the claim is read again before each request.
"""

from __future__ import annotations

import contextlib
import json
import time
from typing import Any

from forwarder.jobs.claims import FAIL, Claim, key_of
from forwarder.jobs.drain import JSON
from forwarder.leader.leader_record import read_json
from forwarder.routing.own_request import NoAnswer

REASON = "p2p-fleet restarted the daemon"
RETRY_SECONDS = 10.0
# A claim that stays is looked up this often, so that status stops naming it once it is gone.
REVIEW_SECONDS = 300.0


class Requeue:
    def __init__(self, fleet: Any, ended_file: str) -> None:
        self._fleet = fleet
        self._ended_file = ended_file
        # This has the time of the next look-up, by a claim's key and whether its job was ended.
        self._due: dict[tuple[str, bool], float] = {}

    async def look(self) -> None:
        """Returns the ended jobs, and forgets the abandoned claims that the leader has dropped."""
        settings, claims = self._fleet.settings, self._fleet.claims.all()
        if not (settings and settings.tracks_jobs and claims):
            return
        ended, keys = read_json(self._ended_file), set(map(key_of, claims))
        self._due = {key: at for key, at in self._due.items() if key[0] in keys}
        for claim in claims:
            is_ended = isinstance(ended, list) and key_of(claim) in ended
            key = key_of(claim), is_ended
            if (is_ended or not claim.is_awaited) and time.monotonic() >= self._due.get(key, 0):
                self._due[key] = time.monotonic() + (RETRY_SECONDS if is_ended else REVIEW_SECONDS)
                with contextlib.suppress(NoAnswer):
                    await self._settle(claim, is_ended)
                    self._due[key] = time.monotonic() + REVIEW_SECONDS

    async def _settle(self, claim: Claim, is_ended: bool) -> None:
        fleet, leader = self._fleet, self._fleet.queue.leader()
        lines = [line.encode("latin-1") for line in claim.credentials]
        running = await fleet.queue.running(leader, lines)
        job = next((one for one in running if one.get("work_id") == claim.work_id), None) or {}
        if (job.get("claimed_by"), job.get("attempts")) != (fleet.settings.node, claim.attempt):
            fleet.claims.forget(claim)
            return
        # The daemon may have reported the job while the queue was read.
        has_result = not fleet.claims.has(claim) or fleet.results.has(claim.work_id)
        if not is_ended or has_result or claim.attempt >= job.get("max_attempts", 0):
            return
        body = json.dumps({"work_id": claim.work_id, "error": REASON}).encode()
        answer = await fleet.queue.send(leader, b"POST " + FAIL, [*lines, JSON], body)
        if answer.status != 200 or answer.fields.get("status") != "failed":
            raise NoAnswer(answer.describe())
        fleet.events.add("job returned", reason=f"{claim.kind} {claim.work_id}: to {leader}")
        fleet.claims.forget(claim)
