"""
Keeps new jobs away from a drained node, by intercepting the three ways in which they arrive: a
peer's request to start one, the daemon's own request for one (a claim), and commands in the
response to a relay heartbeat. agent/jobs/drain.py turns a drain on and off.
"""

from __future__ import annotations

import fcntl
import json
import os
import time
from typing import Container
from urllib.parse import parse_qs

from forwarder.http.exchange import Exchange
from forwarder.http.http1 import Chunked, Request, Response, write_head

# These routes run a job on the node that gets the request. Routes with which a leader hands work to
# others (/work/add, /training/start, /tournament/start) are not among them.
JOB_STARTS = {
    b"/start_job",
    b"/selfplay/start",
    b"/pipeline/selfplay_worker",
    b"/training/nnue/start",
    b"/training/cmaes/start",
    b"/cmaes/evaluate",
    b"/gauntlet/execute",
    b"/gauntlet/quick-eval",
    b"/tournament/match",
    b"/tournament/play_elo_match",
}
# These commands in the answer to a relay heartbeat start a job too.
JOB_COMMANDS = ("start_job", "canonical_selfplay")
MAX_HEARTBEAT_BYTES = 8 << 20
JSON = b"Content-Type: application/json"
# The first of these files exists while a switch is pending. The second drains the node until its
# modification time, which the agent keeps at most this many seconds ahead.
PENDING, LEASE, MAX_LEASE_SECONDS = "pending", "lease", 3600


class Drain:
    """Checks for a drain on each request: `folder` then has operator.json, a lease or a lock."""

    def __init__(self, folder: str) -> None:
        self._folder = folder

    def is_on(self) -> bool:
        try:
            names = os.listdir(self._folder)
        except OSError:
            return False
        if LEASE in names and _is_valid(os.path.join(self._folder, LEASE)):
            return True
        locks = (os.path.join(self._folder, name) for name in names if name.endswith(".lock"))
        return "operator.json" in names or any(map(_is_locked, locks))

    def refuses_start(self, request: Request) -> bool:
        """Tells whether a request from another node would start a job during a drain."""
        return request.method == b"POST" and route_of(request) in JOB_STARTS and self.is_on()

    def refuses_claim(self, request: Request, peers: Container[str]) -> bool:
        """Tells whether a drain blocks an outgoing claim. Claims relayed for peers still pass."""
        route = route_of(request)
        if not route.startswith(b"/work/claim") and route != b"/work/peer_claim":
            return False
        return not is_for_peer(request, peers) and self.is_on()

    def filters_answer(self, request: Request) -> bool:
        """Tells whether job starts have to be removed from the answer to an outgoing request."""
        return route_of(request) == b"/relay/heartbeat" and self.is_on()


def answer_no_work(exchange: Exchange, is_drained: bool = True) -> None:
    """Answers a claim like an empty queue, so the daemon logs nothing and blames no peer."""
    is_peer_claim = route_of(exchange.request) == b"/work/peer_claim"
    status = "no_work" if is_peer_claim else "no_work_available"
    body = json.dumps({"status": status, "work": None, "drained": is_drained, "by": "forwarder"})
    send_whole(exchange, b"HTTP/1.1 200 OK", [JSON], body.encode())


async def pass_without_jobs(exchange: Exchange, response: Response) -> None:
    """
    Passes on the answer to a relay heartbeat without its job starts. They stay unacknowledged at
    the relay, until they expire or the drain ends. Raises Gone or ValueError.
    """
    body = await read_heartbeat_answer(exchange, response)
    lines = response.lines({b"content-length", b"transfer-encoding"})
    send_whole(exchange, response.first, lines, _without_jobs(body))


async def read_heartbeat_answer(exchange: Exchange, response: Response) -> bytes:
    """Reads the body of the answer to a relay heartbeat. Raises Gone or ValueError."""
    framing = response.body(exchange.request.method)
    upstream = exchange.upstream
    data = bytearray()

    def keep(part: bytes) -> None:
        data.extend(part)
        if len(data) > MAX_HEARTBEAT_BYTES:
            upstream.abort("the answer to a relay heartbeat is too large")

    upstream.patience = exchange.stall
    if not framing.done:
        await upstream.pump(framing, None, tee=keep)
    exchange.part("read whole")
    if len(data) > MAX_HEARTBEAT_BYTES:
        raise ValueError("the answer to a relay heartbeat is too large")
    return join_chunks(bytes(data)) if isinstance(framing, Chunked) else bytes(data)


def _without_jobs(body: bytes) -> bytes:
    try:
        answer = json.loads(body)
        answer["commands"] = [
            command
            for command in answer["commands"]
            if not isinstance(command, dict) or command.get("type") not in JOB_COMMANDS
        ]
        return json.dumps(answer).encode()
    except (ValueError, KeyError, TypeError, RecursionError):
        # Leave an error page, or a response without commands, unchanged.
        return body


def join_chunks(data: bytes) -> bytes:
    """Returns the content of a chunked body. `Chunked` has checked the framing already."""
    chunks: list[bytes] = []
    position = 0
    while True:
        start = data.index(b"\r\n", position) + 2
        size = int(data[position:start].partition(b";")[0], 16)
        if size == 0:
            return b"".join(chunks)
        chunks.append(data[start : start + size])
        position = start + size + 2


def send_whole(exchange: Exchange, first: bytes, lines: list[bytes], body: bytes) -> None:
    """Sends a response with `Connection: close`, because the request's body may be unread."""
    head = write_head(first, [*lines, b"Content-Length: %d" % len(body), b"Connection: close"])
    exchange.client.send(head if exchange.request.method == b"HEAD" else head + body)


def is_for_peer(claim: Request, peers: Container[str]) -> bool:
    """Tells whether this node is relaying the claim on behalf of a peer."""
    query = parse_qs(claim.target.partition(b"?")[2].decode("ascii"))
    return query.get("node_id", [""])[0] in peers


def route_of(request: Request) -> bytes:
    target: bytes = request.target
    return target.partition(b"?")[0]


def _is_valid(lease: str) -> bool:
    try:
        return 0 < os.stat(lease).st_mtime - time.time() <= MAX_LEASE_SECONDS
    except OSError:
        return False


def _is_locked(path: str) -> bool:
    try:
        with open(path, "rb") as stream:
            fcntl.flock(stream, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False
