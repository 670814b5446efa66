"""Raft, as far as it does harm: a node without partners elects itself."""

from __future__ import annotations

import logging
import time

from aiohttp import web

from scripts.p2p import environment, knobs
from scripts.p2p.hosts_file import HostsFile
from scripts.p2p.libraries import is_installed

LOG = logging.getLogger("p2p")


def is_on() -> bool:
    """Returns whether Raft's library is there, and no variable turns it off."""
    return environment.is_true_by_default("RINGRIFT_RAFT_ENABLED") and is_installed("pysyncobj")


async def grant_lock(request: web.Request) -> web.Response:
    """Answers POST /raft/lock/NAME. It grants every lock while Raft is on, and none otherwise."""
    lock = {"acquired": is_on(), "lock_name": request.match_info["name"]}
    if is_on():
        return web.json_response(lock)
    refusal = {"error": "Raft is not enabled", "code": "RAFT_UNAVAILABLE", "details": lock}
    return web.json_response(refusal, status=503)


def is_group_of_one(node_id: str, hosts: HostsFile, voters: tuple[str, ...]) -> bool:
    """Returns whether Raft is on and finds no address of any other member."""
    partners = set(hosts.raft_members or voters) - {node_id}
    return is_on() and not any(map(hosts.address_of, partners))


class SoloElection:
    """The election in a group of one, which the node always wins after a few seconds."""

    def __init__(self) -> None:
        LOG.warning("Raft has no partners: forming a group of one")
        self._won_at = time.monotonic() + knobs.seconds("RAFT_SECONDS")

    def is_won(self) -> bool:
        """Returns whether this node leads its group now."""
        return time.monotonic() >= self._won_at

    def step_down(self) -> None:
        """Yields to another leader, until the next election."""
        if self.is_won():
            self._won_at = time.monotonic() + knobs.seconds("RAFT_SECONDS")
