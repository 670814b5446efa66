"""Serves /check on the admin port: reports which paths carried a request, and pings the rest."""

from __future__ import annotations

import asyncio
import time
from typing import Any
from urllib.parse import parse_qs

from forwarder.routing.ping import Prober

PARALLEL_PINGS = 64
# The report is part of a host's facts, which have to fit into one line of 60 KB.
MAX_PROBLEMS, MAX_GROUPS = 600, 24
# Several stacks may check at the same time.
MAX_RUNS = 8
EVER = float("-inf")


def state_of(path: Any, since: float) -> str:
    """Returns `works`, `fails` or `untried`, by what has happened since that time."""
    # A path that was down is used again after several successes, but one is proof enough.
    if path.up is False and path.goods == 0:
        return "fails" if path.last_miss >= since else "untried"
    return "works" if path.last_good is not None and path.last_good >= since else "untried"


class PathCheck:
    """
    Checks the paths to peers. Voters, relays and the leader check those to all nodes; other nodes
    check only their paths to these.
    """

    def __init__(self, fleet: Any) -> None:
        self.fleet = fleet
        self._runs: dict[str, float] = {}
        self._pinging: Any = None

    def answer(self, target: bytes) -> dict[str, Any]:
        """
        Returns the report. `run=ID` ignores requests from before that ID was first used. `ping=1`
        starts pings.
        """
        query = parse_qs(target.partition(b"?")[2].decode("ascii", "replace"))
        since = self._start_of(query["run"][0]) if "run" in query else EVER
        if "ping" in query and not self._is_pinging():
            due = [
                (peer, path.key)
                for peer in self._peers()
                for path in peer.choice.paths
                if state_of(path, since) != "works"
            ]
            self._pinging = self.fleet.spawn(ping_all(due)) if due else None
        return self._report(since)

    def _start_of(self, run: str) -> float:
        if run not in self._runs and len(self._runs) >= MAX_RUNS:
            del self._runs[next(iter(self._runs))]
        return self._runs.setdefault(run, time.monotonic())

    def _is_pinging(self) -> bool:
        return self._pinging is not None and not self._pinging.done()

    def _own(self) -> Any:
        return self.fleet.settings.nodes[self.fleet.settings.node]

    def _peers(self) -> list[Any]:
        checks_all = self._own().watched
        return [
            peer
            for _, peer in sorted(self.fleet.peers.items())
            if not peer.is_entry and (checks_all or peer.node.watched)
        ]

    def _report(self, since: float) -> dict[str, Any]:
        own, peers = self._own(), self._peers()
        working: dict[str, int] = {}
        groups: dict[tuple[str, str, str], list[str]] = {}
        listed, is_cut = 0, False
        for peer in peers:
            for path in peer.choice.paths:
                state = state_of(path, since)
                if state == "works":
                    working[path.key] = working.get(path.key, 0) + 1
                    continue
                key = (path.key, state, path.reason[:200] if path.misses else "")
                if listed < MAX_PROBLEMS and (key in groups or len(groups) < MAX_GROUPS):
                    groups.setdefault(key, []).append(peer.node.name)
                    listed += 1
                else:
                    is_cut = True
        return {
            "peers": None if own.watched else [peer.node.name for peer in peers],
            "hasAddress": any(way.kind == "direct" for way in own.ways),
            "working": working,
            "problems": [
                {"path": path, "state": state, "reason": reason, "peers": names}
                for (path, state, reason), names in groups.items()
            ],
            "isCut": is_cut,
            "relays": {name: link.problem for name, link in self.fleet.relays.links.items()},
            "isPinging": self._is_pinging(),
        }


async def ping_all(paths: list[tuple[Any, str]]) -> None:
    slots = asyncio.Semaphore(PARALLEL_PINGS)

    async def ping(peer: Any, key: str) -> None:
        async with slots:
            await Prober(peer).look_once(key)

    await asyncio.gather(*(ping(peer, key) for peer, key in paths))
