"""The leader's work queue. It lives in memory, and is empty until somebody adds work."""

from __future__ import annotations

import asyncio
import logging
import uuid
from collections import Counter
from dataclasses import asdict, dataclass, field
from typing import Any

from aiohttp import web

from scripts.p2p.hosts_file import read_hosts_file
from scripts.p2p.jobs import config_key
from scripts.p2p.members import Members
from scripts.p2p.settings import Settings
from scripts.p2p.transfers import fetch_model

LOG = logging.getLogger("p2p")
WORK_TYPES = ("selfplay", "training")
MAX_ATTEMPTS = 3


@dataclass
class WorkItem:
    """One job in the queue. `status` is pending, claimed, completed or failed."""

    work_type: str
    config: dict[str, Any]
    work_id: str = field(default_factory=lambda: uuid.uuid4().hex[:8])
    status: str = "pending"
    claimed_by: str = ""
    attempts: int = 0
    error: str = ""

    def suits(self, node_id: str, capabilities: list[str]) -> bool:
        """Returns whether a node may claim this item now."""
        is_target = self.config.get("target_node", node_id) == node_id
        return self.status == "pending" and is_target and self.work_type in capabilities


class WorkQueue:
    """The routes below /work."""

    def __init__(self, settings: Settings, members: Members) -> None:
        self._settings = settings
        self._members = members
        self._known: set[str] | None = None
        self._items: dict[str, WorkItem] = {}
        self._fetches: set[asyncio.Task[None]] = set()

    def routes(self) -> list[web.RouteDef]:
        """Returns the routes to add to the application."""
        return [
            web.post("/work/add", self._add),
            web.get("/work/claim", self._claim),
            web.post("/work/complete", self._complete),
            web.post("/work/fail", self._fail),
            web.get("/work/status", self._status),
        ]

    def _not_leader(self) -> web.Response:
        body = {"error": "not the leader", "details": {"leader_id": self._members.leader_id()}}
        return web.json_response(body, status=403)

    def _is_known(self, node_id: str) -> bool:
        if self._known is None:
            # Read once, at the first claim. Later changes of the file need a restart.
            self._known = set(read_hosts_file(self._settings.hosts_file).hosts)
        return not self._known or node_id in self._known | {self._members.own.node_id}

    async def _add(self, request: web.Request) -> web.Response:
        if not self._members.is_leader():
            return self._not_leader()
        body = await request.json()
        item = WorkItem(body.get("work_type", "selfplay"), dict(body.get("config") or {}))
        if item.work_type not in WORK_TYPES:
            raise ValueError(f"unknown work_type: {item.work_type}")
        self._items[item.work_id] = item
        reply = {"status": "added", "work_id": item.work_id, "work_type": item.work_type}
        return web.json_response(reply)

    async def _claim(self, request: web.Request) -> web.Response:
        node_id = request.query.get("node_id", "")
        if not node_id:
            raise ValueError("node_id required")
        if not self._members.is_leader():
            return self._not_leader()
        if not self._is_known(node_id):
            LOG.warning("[work_claim] Rejected claim from unknown node: %s", node_id)
            reason = f"node {node_id} not in cluster config"
            return web.json_response({"status": "rejected", "reason": reason}, status=403)
        capabilities = (request.query.get("capabilities") or ",".join(WORK_TYPES)).split(",")
        item = next((i for i in self._items.values() if i.suits(node_id, capabilities)), None)
        if item is None:
            return web.json_response({"status": "no_work_available"})
        item.status, item.claimed_by = "claimed", node_id
        item.attempts += 1
        return web.json_response({"status": "claimed", "work": asdict(item)})

    def _claimed(self, report: dict[str, Any]) -> WorkItem | None:
        if not report.get("work_id"):
            raise ValueError("work_id required")
        item = self._items.get(report["work_id"])
        return item if item and item.status == "claimed" else None

    async def _complete(self, request: web.Request) -> web.Response:
        if not self._members.is_leader():
            return self._not_leader()
        report = await request.json()
        item = self._claimed(report)
        if item is None:
            return web.json_response({"status": "failed", "work_id": report["work_id"]})
        item.status = "completed"
        if item.work_type == "training":
            # The work counts as completed whether or not the model arrives.
            default = f"models/candidate_{config_key(item.config)}.pth"
            model = (report.get("result") or {}).get("model_path") or default
            hosts = self._settings.hosts_at_start
            task = asyncio.create_task(fetch_model(hosts, item.claimed_by, model))
            self._fetches.add(task)
            task.add_done_callback(self._fetches.discard)
        return web.json_response({"status": "completed", "work_id": item.work_id})

    async def _fail(self, request: web.Request) -> web.Response:
        if not self._members.is_leader():
            return self._not_leader()
        report = await request.json()
        item = self._claimed(report)
        if item is None:
            return web.json_response({"status": "not_found", "work_id": report["work_id"]})
        item.status = "pending" if item.attempts < MAX_ATTEMPTS else "failed"
        item.error = str(report.get("error", "unknown"))
        LOG.warning("[WorkQueue] %s failed on %s: %s", item.work_id, item.claimed_by, item.error)
        return web.json_response({"status": "failed", "work_id": item.work_id})

    async def _status(self, _request: web.Request) -> web.Response:
        items = self._items.values()
        return web.json_response(
            {
                "total_items": len(items),
                "by_status": Counter(item.status for item in items),
                "by_type": Counter(item.work_type for item in items),
                "pending": [asdict(item) for item in items if item.status == "pending"],
                "running": [asdict(item) for item in items if item.status == "claimed"],
                "is_leader": self._members.is_leader(),
                "leader_id": self._members.leader_id(),
            }
        )
