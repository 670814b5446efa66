"""The routes of the leader's work queue."""

from __future__ import annotations

import asyncio
import logging
from collections import Counter
from dataclasses import asdict
from typing import Any, Awaitable, Callable

from aiohttp import web

from scripts.p2p.evaluation import config_key, record_rating
from scripts.p2p.hosts_file import read_hosts_file
from scripts.p2p.members import Members
from scripts.p2p.settings import Settings
from scripts.p2p.transfers import fetch_model
from scripts.p2p.work_items import WORK_TYPES, WorkItem, WorkItems

LOG = logging.getLogger("p2p")
# The real daemon opened its fallback queue this long after it began to listen.
FALLBACK_SECONDS = 33
NEED_GPU = ("selfplay", "training", "gpu_cmaes")
PENDING_SHOWN = 10
ADDED_TIMEOUT_SECONDS = 5400

Change = Callable[["dict[str, Any]"], "dict[str, Any]"]


def _work_id(body: dict[str, Any]) -> str:
    if not body.get("work_id"):
        raise ValueError("work_id required")
    return str(body["work_id"])


class WorkQueue:
    """The routes below /work."""

    def __init__(self, settings: Settings, members: Members, queue: WorkItems) -> None:
        self._settings = settings
        self._members = members
        self._known: set[str] | None = None
        self._queue = queue
        self._fetches: set[asyncio.Task[None]] = set()

    def routes(self) -> list[web.RouteDef]:
        """Returns the routes to add to the application."""
        return [
            web.post("/work/add", self._as_leader(self._add)),
            web.post("/work/complete", self._as_leader(self._complete)),
            web.post("/work/fail", self._as_leader(self._fail)),
            web.post("/work/cancel", self._as_leader(self._cancel)),
            web.get("/work/claim", self._claim),
            web.get("/work/status", self._status),
            web.get("/work/metrics", self._metrics),
            web.get("/work/history", self._history),
        ]

    def _as_leader(self, change: Change) -> Callable[[web.Request], Awaitable[web.Response]]:
        async def handle(request: web.Request) -> web.Response:
            if not self._members.is_leader():
                return self._not_leader()
            body = await request.json()
            self._queue.expire_claims()
            return web.json_response(change(body))

        return handle

    def _not_leader(self) -> web.Response:
        details = {"leader_id": self._members.leader_id()}
        body = {"error": "not the leader", "code": "NOT_LEADER", "details": details, **details}
        return web.json_response(body, status=403)

    def _claim_at_follower(self) -> web.Response:
        """Refuses a claim, or serves it from a fallback queue if no other node leads."""
        has_leader = self._members.leader_id() not in (None, self._members.own.node_id)
        if has_leader or self._members.uptime() < FALLBACK_SECONDS:
            return self._not_leader()
        work = asdict(WorkItem("selfplay", {}))
        return web.json_response({"status": "claimed", "source": "autonomous_queue", "work": work})

    def _is_known(self, node_id: str) -> bool:
        if self._known is None:
            # Read once, at the first claim. Later changes of the file need a restart.
            self._known = set(read_hosts_file(self._settings.hosts_file).hosts)
        return not self._known or node_id in self._known | {self._members.own.node_id}

    def _add(self, body: dict[str, Any]) -> dict[str, Any]:
        given = {key: body[key] for key in ("priority", "timeout_seconds") if key in body}
        given.setdefault("timeout_seconds", ADDED_TIMEOUT_SECONDS)
        item = WorkItem(body.get("work_type", "selfplay"), dict(body.get("config") or {}), **given)
        if item.work_type not in WORK_TYPES:
            raise ValueError(f"unknown work_type: {item.work_type}")
        self._queue.add(item)
        added = {"work_id": item.work_id, "work_type": item.work_type, "priority": item.priority}
        return {"status": "added", **added}

    async def _claim(self, request: web.Request) -> web.Response:
        node_id = request.query.get("node_id", "")
        if not node_id:
            raise ValueError("node_id required")
        if not self._members.is_leader():
            return self._claim_at_follower()
        if not self._is_known(node_id):
            LOG.warning("[work_claim] Rejected claim from unknown node: %s", node_id)
            reason = f"node {node_id} not in cluster config"
            return web.json_response({"status": "rejected", "reason": reason}, status=403)
        asked = (request.query.get("capabilities") or ",".join(WORK_TYPES)).split(",")
        # A node that the leader has not heard of yet is not checked.
        peer = self._members.peers.get(node_id)
        allowed = [kind for kind in asked if peer is None or peer.has_gpu or kind not in NEED_GPU]
        if not allowed:
            refusal = {"status": "insufficient_capacity", "reason": "no GPU detected"}
            return web.json_response(refusal, status=429)
        self._queue.expire_claims()
        item = self._queue.claim(node_id, allowed)
        if item is None:
            return web.json_response({"status": "no_work_available"})
        return web.json_response({"status": "claimed", "work": asdict(item)})

    def _complete(self, report: dict[str, Any]) -> dict[str, Any]:
        work_id = _work_id(report)
        item = self._queue.complete(work_id, report.get("result") or {})
        if item and item.work_type == "gauntlet":
            record_rating(item.config, item.result)
        if item and item.work_type == "training":
            # The work counts as completed whether or not the model arrives.
            default = f"models/candidate_{config_key(item.config)}.pth"
            model = item.result.get("model_path") or default
            hosts = self._settings.hosts_at_start
            task = asyncio.create_task(fetch_model(hosts, item.claimed_by, model))
            self._fetches.add(task)
            task.add_done_callback(self._fetches.discard)
        return {"status": "completed" if item else "failed", "work_id": work_id}

    def _fail(self, report: dict[str, Any]) -> dict[str, Any]:
        work_id, error = _work_id(report), str(report.get("error", "unknown"))
        item = self._queue.items.get(work_id)
        if item:
            LOG.warning("[WorkQueue] %s failed on %s: %s", work_id, item.claimed_by, error)
            self._queue.fail(item, error)
        return {"status": "failed" if item else "not_found", "work_id": work_id}

    def _cancel(self, body: dict[str, Any]) -> dict[str, Any]:
        work_id = _work_id(body)
        status = "cancelled" if self._queue.cancel(work_id) else "failed"
        return {"status": status, "work_id": work_id}

    async def _status(self, _request: web.Request) -> web.Response:
        timed_out = self._queue.expire_claims()
        items = self._queue.items.values()
        return web.json_response(
            {
                "total_items": len(items),
                "by_status": Counter(item.status for item in items),
                "by_type": Counter(item.work_type for item in items),
                "pending": [asdict(i) for i in self._queue.having("pending")[:PENDING_SHOWN]],
                "running": [asdict(item) for item in self._queue.having("claimed")],
                "stats": self._queue.totals,
                "is_leader": self._members.is_leader(),
                "leader_id": self._members.leader_id(),
                "timed_out_this_check": timed_out,
            }
        )

    async def _metrics(self, _request: web.Request) -> web.Response:
        pending = Counter(item.work_type for item in self._queue.having("pending"))
        by_type = {kind: {"pending": count} for kind, count in pending.items()}
        return web.json_response({"by_work_type": by_type})

    async def _history(self, request: web.Request) -> web.Response:
        limit, status = int(request.query.get("limit", "50")), request.query.get("status")
        history = self._queue.history(limit, status)
        body = {"history": history, "count": len(history), "limit": limit, "status_filter": status}
        return web.json_response(body)
