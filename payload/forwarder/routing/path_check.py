"""Serves /check on the admin port, which reports the network paths to peers that work or fail."""

from __future__ import annotations

import asyncio
import time
from typing import Any
from urllib.parse import parse_qs

from forwarder.routing.ping import Prober

PARALLEL_PINGS = 64
# Problems beyond MAX_GROUPS are listed under one reason, which keeps the report short.
MAX_GROUPS, OTHER_REASONS = 24, "various reasons"
# A caller names its check with a run ID. Checks may overlap, so this many IDs are remembered.
MAX_RUNS = 8
ALL_TIME = float("-inf")


def state_of(path: Any, since: float) -> str:
    """Returns `works`, `fails` or `untried`, judging by the requests made after `since`."""
    # `goods` counts successes in a row. One is enough here, though routing may need several.
    if path.up is False and path.goods == 0:
        return "fails" if path.last_miss >= since else "untried"
    return "works" if path.last_good is not None and path.last_good >= since else "untried"


class PathCheck:
    """
    Checks the paths to peers. "Watched" nodes (voters, relays and the leader) check their paths to
    all nodes. Other nodes check only their paths to the watched ones.
    """

    def __init__(self, fleet: Any) -> None:
        self.fleet = fleet
        self._runs: dict[str, float] = {}
        self._ping_task: Any = None

    def answer(self, target: bytes) -> dict[str, Any]:
        """
        Returns the report. With `run=ID` in the query, only traffic since that ID's first use
        counts. With `ping=1`, the paths that are not known to work are pinged in the background.
        """
        query = parse_qs(target.partition(b"?")[2].decode("ascii", "replace"))
        since = self._start_of(query["run"][0]) if "run" in query else ALL_TIME
        if "ping" in query and not self._is_pinging():
            unproven = [
                (peer, path.key)
                for peer in self._peers()
                for path in peer.choice.paths
                if state_of(path, since) != "works"
            ]
            self._ping_task = self.fleet.spawn(ping_all(unproven)) if unproven else None
        return self._report(since)

    def _start_of(self, run: str) -> float:
        if run not in self._runs and len(self._runs) >= MAX_RUNS:
            del self._runs[next(iter(self._runs))]
        return self._runs.setdefault(run, time.monotonic())

    def _is_pinging(self) -> bool:
        return self._ping_task is not None and not self._ping_task.done()

    def _own_node(self) -> Any:
        return self.fleet.settings.nodes[self.fleet.settings.node]

    def _peers(self) -> list[Any]:
        checks_all = self._own_node().watched
        return [
            peer
            for _, peer in sorted(self.fleet.peers.items())
            if not peer.is_entry and (checks_all or peer.node.watched)
        ]

    def _report(self, since: float) -> dict[str, Any]:
        own, peers = self._own_node(), self._peers()
        working: dict[str, int] = {}
        groups: dict[tuple[str, str, str], list[str]] = {}
        for peer in peers:
            for path in peer.choice.paths:
                state = state_of(path, since)
                if state == "works":
                    working[path.key] = working.get(path.key, 0) + 1
                    continue
                key = (path.key, state, path.reason[:200] if path.misses else "")
                if key not in groups and len(groups) >= MAX_GROUPS:
                    key = (path.key, state, OTHER_REASONS)
                groups.setdefault(key, []).append(peer.node.name)
        return {
            "peers": None if own.watched else [peer.node.name for peer in peers],
            "hasAddress": any(way.kind == "direct" for way in own.ways),
            "working": working,
            "problems": [
                {"path": path, "state": state, "reason": reason, "peers": names}
                for (path, state, reason), names in groups.items()
            ],
            "relays": {name: link.problem for name, link in self.fleet.relays.links.items()},
            "isPinging": self._is_pinging(),
        }


async def ping_all(paths: list[tuple[Any, str]]) -> None:
    slots = asyncio.Semaphore(PARALLEL_PINGS)

    async def ping(peer: Any, key: str) -> None:
        async with slots:
            await Prober(peer).look_once(key)

    await asyncio.gather(*(ping(peer, key) for peer, key in paths))
