"""
Fetches the list of nodes from voters, so that a host that missed a `pulumi up` learns who has left.

Each list has a serial number, which decides whether the deployed or the fetched one is newer. A
host with `settings.learns` was deployed with only part of the list, and must fetch the whole.
"""

from __future__ import annotations

import asyncio
import hashlib
import json
import os
import random
import time
from typing import Any

from forwarder import disk_thread
from forwarder.config import settings as files
from forwarder.config.identity_settings import GUEST, VOTER
from forwarder.events import write_whole
from forwarder.http.dial import Failed
from forwarder.routing.ping import NODES, PING, ask

STORED_FILE = "fetched-nodes.json"
# Voters are polled once per round. Rounds are urgent once a newer list is known to exist.
ROUND_SECONDS, URGENT_ROUND_SECONDS = 60.0, 5.0


class ListUpdates:
    def __init__(self, fleet: Any) -> None:
        self._fleet = fleet
        self._path = fleet.state and os.path.join(fleet.state, STORED_FILE)
        # `_stored` has the fetched "list", and "roots": a digest of the root CAs at that time.
        self._stored = self._load()
        self._last_round: float | None = None
        self._is_announced = False
        self._problem: str | None = None

    def newest(self, own_settings: bytes, nodes: bytes, deployed: Any) -> tuple[Any, bytes]:
        """Returns the parsed settings and the text of the newer list, fetched or deployed."""
        if self._stored is None:
            return deployed, nodes
        # Discard the list when the root CAs change: a compromised voter may have set a huge serial.
        if _roots_digest(deployed) not in ("", self._stored["roots"]):
            self._discard()
            return deployed, nodes
        try:
            text = _for_this_node(self._stored["list"].encode(), nodes, deployed)
            fetched = files.parse(own_settings, text, self._fleet.devices)
        except ValueError:
            return deployed, nodes
        is_newer = fetched.serial >= _min_serial(deployed, has_fetched=False)
        return (fetched, text) if is_newer else (deployed, nodes)

    def hear(self, peer: Any, body: bytes) -> None:
        """Polls sooner if a voter's ping response announces a newer list."""
        if peer.node.listing.role == VOTER:
            self._is_announced = self._is_announced or _serial_in(body) >= self._min_serial()

    async def look(self) -> None:
        """Polls the voters for their serials when due, and fetches the newest list."""
        fleet, now = self._fleet, time.monotonic()
        if fleet.trust.credentials is None:
            return
        is_urgent = self._is_announced or fleet.settings.learns and self._stored is None
        if self._last_round is not None and now - self._last_round < (
            URGENT_ROUND_SECONDS if is_urgent else ROUND_SECONDS
        ):
            return
        self._last_round, self._is_announced = now, False
        voters = [peer for peer in fleet.peers.values() if self._is_source(peer)]
        random.shuffle(voters)
        serials = await asyncio.gather(*(self._serial_of(peer) for peer in voters))
        for serial, peer in sorted(zip(serials, voters), key=lambda pair: -pair[0]):
            if serial >= self._min_serial():
                await self._fetch(peer)

    def _is_source(self, peer: Any) -> bool:
        return bool(peer.node.listing.role == VOTER or peer.is_entry)

    def _min_serial(self) -> int:
        return _min_serial(self._fleet.settings, has_fetched=self._stored is not None)

    async def _serial_of(self, peer: Any) -> int:
        try:
            return _serial_in(await _ask_voter(peer, PING))
        except Failed:
            return -1

    async def _fetch(self, peer: Any) -> None:
        fleet = self._fleet
        try:
            body = await _ask_voter(peer, NODES)
            if _serial_in(body) < self._min_serial():
                return
            stored = {"roots": _roots_digest(fleet.settings), "list": body.decode()}
            fleet.use_list(_for_this_node(body, fleet.nodes_text, fleet.settings))
        except (Failed, ValueError) as failure:
            if str(failure) != self._problem:
                self._problem = str(failure)
                fleet.events.add("list refused", peer=peer.node.name, reason=failure)
            return
        self._stored, self._problem = stored, None
        fleet.events.add("list", peer=peer.node.name, reason=f"serial {fleet.settings.serial}")
        try:
            if self._path:
                write_whole(self._path, json.dumps(stored).encode())
                disk_thread.flush_soon(self._path)
        except OSError as error:
            fleet.say(f"the fetched list cannot be kept: {error}")

    def _load(self) -> dict[str, str] | None:
        try:
            with open(self._path or os.devnull, encoding="utf-8") as stream:
                stored = json.load(stream)
            return {"roots": str(stored["roots"]), "list": str(stored["list"])}
        except (OSError, ValueError, KeyError, TypeError, RecursionError):
            return None

    def _discard(self) -> None:
        if self._path:
            try:
                os.unlink(self._path)
            except OSError as error:
                self._fleet.say(f"the fetched list cannot be removed: {error}")
        self._stored = None


async def _ask_voter(peer: Any, target: bytes) -> bytes:
    """Sends a request that only a voter may answer. Raises Failed."""
    failure = Failed("no path leads to it")
    for path in peer.choice.order():
        if path.key in peer.routes:
            try:
                return bytes((await ask(peer, path.key, target, role=VOTER))[0])
            except Failed as error:
                failure = error
    raise failure


def _min_serial(settings: Any, has_fetched: bool) -> int:
    """Returns the lowest serial worth fetching: the next, or the same if our list is partial."""
    return int(settings.serial) + (0 if settings.learns and not has_fetched else 1)


def _serial_in(body: bytes) -> int:
    try:
        serial = json.loads(body)["serial"]
    except (ValueError, KeyError, TypeError, RecursionError):
        return -1
    return serial if isinstance(serial, int) else -1


def _roots_digest(settings: Any) -> str:
    """Returns the digest of the trusted roots, or an empty text while they cannot be read."""
    try:
        return hashlib.sha256(files.read(settings.identity.roots)).hexdigest()
    except (OSError, ValueError):
        return ""


def _for_this_node(fetched: bytes, current: bytes, settings: Any) -> bytes:
    """
    Adapts a fetched list: it gets the leader of the current list. A guest, or a host that was
    deployed with a partial list, also keeps its own node in the list. Raises ValueError.
    """
    fetched = _with_own_leader(fetched, current)
    if settings.nodes[settings.node].listing.role != GUEST and not settings.learns:
        return fetched
    nodes, own = files.nodes_of(fetched), json.loads(current)
    kept = {key: own[key] for key in ("learn", "entry") if key in own}
    nodes.setdefault(settings.node, own["nodes"][settings.node])
    return json.dumps({**kept, **json.loads(fetched), "nodes": nodes}).encode()


def _with_own_leader(fetched: bytes, current: bytes) -> bytes:
    """
    Returns the fetched list with the leader of the current one. Only `pulumi up` may change that
    field, because leader_start.py reads it from the deployed list. News of a new leader arrives in
    pings instead (leadership.py). Raises ValueError.
    """
    files.nodes_of(fetched)
    document, leader = json.loads(fetched), json.loads(current).get("leader")
    if leader is None or document.get("leader") == leader:
        return fetched
    return json.dumps({**document, "leader": leader}).encode()
