"""The worker's side of the work queue: claim an item, run it, report the result."""

from __future__ import annotations

import asyncio
import logging
from typing import Any

from scripts.p2p import knobs
from scripts.p2p.address import Address
from scripts.p2p.client import Client
from scripts.p2p.jobs import JobError, Jobs
from scripts.p2p.members import Members
from scripts.p2p.resources import is_busy
from scripts.p2p.settings import Settings

LOG = logging.getLogger("p2p")
CAPABILITIES = ("selfplay", "training", "tournament", "gauntlet")
# The real daemon makes its first claim after 30 s.
WARM_UP_INTERVALS = 3


def allowed_work_types(settings: Settings) -> list[str]:
    """Returns the types of job that this host asks for."""
    entry = settings.hosts_at_start.hosts.get(settings.node_id, {})
    return [kind for kind in CAPABILITIES if entry.get(f"{kind}_enabled", True)]


def _leader_address(members: Members) -> Address | None:
    leader = members.peers.get(members.leader_id() or "")
    if leader is None or leader.node_id == members.own.node_id:
        return None
    return Address(leader.scheme, leader.host, leader.port)


async def _execute(node_id: str, jobs: Jobs, work: dict[str, Any]) -> tuple[str, dict[str, Any]]:
    """Runs an item. Returns the route and the body of its report."""
    work_id, config = work["work_id"], work["config"]
    try:
        if work["work_type"] == "training":
            result = await jobs.train(config)
        elif work["work_type"] == "selfplay":
            result = await jobs.play(work_id, config)
        elif work["work_type"] == "gauntlet":
            result = await jobs.evaluate(work_id, config)
        else:
            result = jobs.hold_tournament()
    except JobError as error:
        LOG.error("work %s failed: %s", work_id, error)
        return "/work/fail", {"work_id": work_id, "error": str(error)}
    return "/work/complete", {"work_id": work_id, "result": {**result, "node_id": node_id}}


async def run_worker(settings: Settings, members: Members, client: Client, jobs: Jobs) -> None:
    """Asks the current leader for work in a loop, and waits a limited time for each item."""
    running: set[asyncio.Task[Any]] = set()
    while True:
        await asyncio.sleep(knobs.seconds("CLAIM_SECONDS"))
        leader = _leader_address(members)
        kinds = ",".join(allowed_work_types(settings))
        if leader is None or not kinds:
            continue
        is_starting = members.uptime() < WARM_UP_INTERVALS * knobs.seconds("CLAIM_SECONDS")
        if is_starting or is_busy(members.own):
            continue
        claim = f"/work/claim?node_id={settings.node_id}&capabilities={kinds}"
        work = ((await client.get(leader, claim)).body or {}).get("work")
        if not work:
            continue
        job = asyncio.create_task(_execute(settings.node_id, jobs, work))
        running.add(job)
        job.add_done_callback(running.discard)
        await asyncio.wait([job], timeout=knobs.seconds("JOB_WAIT_SECONDS"))
        if not job.done():
            # The job goes on, and its claim stays.
            LOG.warning("work %s is not reported: it takes too long", work["work_id"])
            continue
        route, report = job.result()
        # One attempt, and none without a leader: the result is lost otherwise.
        leader = _leader_address(members)
        if leader is None:
            LOG.warning("work %s is not reported: no leader", work["work_id"])
        else:
            await client.post(leader, route, json=report)
