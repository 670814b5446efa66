"""
Lets a voter admit guests: machines outside the inventory whose boot script has a valid start key.

`GET /.p2p/join/<sha256>` returns the client program that the script pins; it holds no secret. `GET
/.p2p/join` opens a WebSocket with TLS inside. There the machine sends its key and name, and
receives its bundle: the files and secrets, including a certificate, that make it a node.
"""

from __future__ import annotations

import asyncio
import json
import os
import ssl
import time
import zlib
from typing import Any, Awaitable, Callable

from forwarder.auth.guests import Guest
from forwarder.config import settings as files
from forwarder.http.exchange import error, reply
from forwarder.http.http1 import Malformed, Request, read_request
from forwarder.http.rate import Rate
from forwarder.http.wire import Wire
from forwarder.join import join_issuer, join_rules
from forwarder.join.join_rules import JoinRefusedError, Policy

JOIN = b"/.p2p/join"
# Issuing a certificate needs an openssl process and a few megabytes.
MAX_ISSUING = 2
# Concurrent joins are limited, so that enough connections remain for the fleet's nodes.
MAX_ACTIVE_JOINS = 24
# A machine on a slow link has this long to download its bundle.
TIMEOUT_SECONDS = 120


def is_join(target: bytes) -> bool:
    return target == JOIN or target.startswith(JOIN + b"/")


class JoinServer:
    """Serves joins. `handshake` starts TLS, and `count(kind, message)` records each refusal."""

    def __init__(
        self,
        fleet: Any,
        handshake: Callable[[Wire, Request, ssl.SSLContext], Awaitable[object]],
        count: Callable[[str, str], None],
    ) -> None:
        self.fleet, self._handshake, self._count = fleet, handshake, count
        self.limit = join_rules.JoinLimit()
        self._active_joins = 0
        # Unlike the hourly limit, this rate limit also counts repeated joins under one name.
        self._rate = Rate(0.5, 60)
        self._issuing: asyncio.Semaphore | None = None

    def offers(self, target: bytes) -> bool:
        """Tells whether this node admits guests, and `target` is one of the join URLs."""
        try:
            policy = self._policy()
        except JoinRefusedError:
            return False
        pages = [JOIN, *(JOIN + b"/" + digest.encode() for digest in policy.clients)]
        return target in pages and os.path.exists(policy.identity_file)

    async def answer(self, wire: Wire, request: Request) -> bool:
        """Handles a request for a join URL. Returns whether the connection can be reused."""
        if request.method != b"GET" or request.body().length != 0:
            raise Malformed("only GET", 405)
        try:
            policy = self._policy()
            if request.target != JOIN:
                return self._send_client(wire, request, policy)
            context = _context(policy.identity_file)
        except JoinRefusedError as refusal:
            self._refuse(wire, refusal)
            return False
        await self._handshake(wire, request, context)
        await self._serve(wire, policy)
        return False

    def _send_client(self, wire: Wire, request: Request, policy: Policy) -> bool:
        text = policy.clients.get(request.target[len(JOIN) + 1 :].decode())
        if text is None:
            raise JoinRefusedError(
                404,
                "this start script is from another fleet or an earlier p2p:identitySecret; "
                "replace it: fleet outputs --format onstart",
            )
        return bool(reply(wire, request, b"text/plain", text.encode()))

    async def _serve(self, wire: Wire, policy: Policy) -> None:
        wire.deadline = time.monotonic() + self.fleet.settings.headSeconds
        head = await wire.head()
        if head is None:
            return
        request = read_request(head)
        wire.deadline = time.monotonic() + TIMEOUT_SECONDS
        self.fleet.inbound.busy(wire, True)
        self._active_joins += 1
        try:
            reply(wire, request, b"application/octet-stream", await self._admit(request, policy))
            # Wait for the client to close, because closing first would drop unsent data.
            await wire.head()
        except JoinRefusedError as refusal:
            self._refuse(wire, refusal)
        finally:
            self._active_joins -= 1

    async def _admit(self, request: Request, policy: Policy) -> bytes:
        key, name = (
            (request.value(header) or b"").decode("latin-1")
            for header in (b"x-p2p-start-key", b"x-p2p-node")
        )
        settings = self.fleet.settings
        try:
            secret = files.secrets(policy.secret_file)[0]
            provider = join_rules.check_key(key, secret, policy, time.time())
            bundle_file = self._config_path(f"guest-{provider}.json")
            if not os.path.exists(bundle_file):
                raise JoinRefusedError(403, f"p2p:selfProvisioning.{provider} is not set")
            guest = join_rules.check_name(
                name, provider, policy, settings.guests or {}, settings.nodes
            )
            self.limit.take(name, policy.joins_per_hour, time.monotonic())
            if self._active_joins > MAX_ACTIVE_JOINS or not self._rate.take():
                raise JoinRefusedError(429, "too many machines are joining; trying again")
            # Create the semaphore late: before Python 3.10, it binds to the current event loop.
            self._issuing = self._issuing or asyncio.Semaphore(MAX_ISSUING)
            async with self._issuing:
                body = await asyncio.get_event_loop().run_in_executor(
                    None, _bundle_for, guest, policy, bundle_file
                )
        except (OSError, ValueError, join_issuer.CannotIssueError) as problem:
            raise JoinRefusedError(503, f"{settings.node} cannot admit guests: {problem}") from None
        self.fleet.events.add("guest joined", peer=name, reason=f"key {key.partition(':')[0]}")
        return body

    def _policy(self) -> Policy:
        try:
            return join_rules.policy_of(json.loads(files.read(self._config_path("join.json"))))
        except (OSError, ValueError, KeyError, TypeError):
            raise JoinRefusedError(
                404, "this node admits no guests: it is no voter, or p2p:selfProvisioning is off"
            ) from None

    def _config_path(self, name: str) -> str:
        return os.path.join(os.path.dirname(self.fleet.nodes), name)

    def _refuse(self, wire: Wire, refusal: JoinRefusedError) -> None:
        self._count("join", str(refusal))
        error(wire, refusal.status, str(refusal))


def _context(identity_file: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.num_tickets = 0
    try:
        context.load_cert_chain(identity_file)
    except OSError as problem:
        raise JoinRefusedError(503, f"the join certificate cannot be used: {problem}") from None
    return context


def _bundle_for(guest: Guest, policy: Policy, bundle_file: str) -> bytes:
    """
    Returns the compressed bundle (components/features/rentals/bundle.ts) with its secrets filled
    in.
    """
    with open(bundle_file, encoding="utf-8") as stream:
        bundle = json.load(stream)
    for secret in bundle["secrets"]["files"]:
        if secret["source"] == "certificate":
            secret["content"] = join_issuer.issue(guest, policy.generation, policy.issuer_file)
        elif secret["source"] == "voter":
            secret["content"] = files.read(secret["path"]).decode()
    return zlib.compress(json.dumps(bundle).encode())
