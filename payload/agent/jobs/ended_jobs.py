"""
A stop of the daemon ends its evaluation, but the leader would wait for the result until the claim
expires. This tells the forwarder to return the job to the queue (forwarder/jobs/requeue.py).
Example: A rollback restarts w1 during an evaluation. Another worker can claim it right away.
Rules: components/features/busy/README.md

Trainings are not returned. The training loop counts each as a failure, and opens its circuit
breaker at the fifth. That count does not fall with time, so pacing would not help.
"""

from __future__ import annotations

import contextlib
import json

from agent.jobs import claims, running_jobs
from agent.journal import Failed, say
from agent.machine import inspection
from agent.network import forwarder_status
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Iterator

FILE = forwarder_status.FOLDER + "/ended-jobs.json"
MAX_KEPT = 32


@contextlib.contextmanager
def returned() -> Iterator[None]:
    """Surrounds a stop or a restart of the daemon."""
    claim = running_jobs.claimed_job()
    daemon = running_jobs.find_daemon() if claim and claim["kind"] == "evaluation" else None
    try:
        yield
    finally:
        if claim and daemon and inspection.stat_of(daemon[1])[1] is None:
            record(claim["key"])


def record(key: str) -> None:
    keys = [key]
    with contextlib.suppress(TypeError, ValueError):
        keys = [*json.loads(files.text_of(FILE)), key]
    try:
        files.write(FILE, json.dumps(keys[-MAX_KEPT:]).encode())
    except (OSError, Failed) as error:
        say("the ended evaluation could not be recorded:", error)


def left_claims() -> list[dict[str, str]]:
    """Lists the claims that no daemon will report, and that the leader still holds."""
    open_claims = claims.read()
    if not open_claims:
        return []
    started, _ = running_jobs.find_daemon() or (float("inf"), 0)
    return [
        {"workId": one["workId"], "kind": one["kind"]}
        for one in open_claims
        if one["claimedAt"] < started or not one["isAwaited"]
    ]
