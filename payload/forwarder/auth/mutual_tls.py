"""
Opens and accepts mutual TLS connections between forwarders (payload/forwarder/README.md).

The client upgrades an HTTP connection (a `Wire`) to TLS, and each side looks the other's
certificate up in its list of nodes. The "entry" is a tunnel address that all voters share, so
reaching a particular voter there can take several attempts.
"""

from __future__ import annotations

import asyncio
import ssl
from typing import Any, Callable

from forwarder.auth.admission import admit, certificate_of
from forwarder.auth.answers import AGENT, foreign_answer
from forwarder.config.identity_settings import VOTER
from forwarder.http.connection_limit import first_to_go
from forwarder.http.dial import Failed
from forwarder.http.exchange import error
from forwarder.http.http1 import Malformed, Request, Response, read_response, write_head
from forwarder.http.upgrade import Offer, accept_upgrade
from forwarder.http.wire import Gone, Wire

MTLS = b"/.p2p/mtls"
# The server sends this once it accepts the client's certificate. The client must wait for it,
# because in TLS 1.3 its handshake ends before the server has checked the certificate.
ADMITTED = write_head(b"HTTP/1.1 204 No Content", [])
# Unfinished handshakes use memory. At this limit, the busiest caller's oldest one is aborted.
# A large fleet has two for each node, because all connect at once after a restart of this process.
MAX_HANDSHAKES = 128
# At the entry another voter may answer each time; beyond this many attempts the daemon tries again.
ENTRY_ATTEMPTS = 17


class OtherVoter(Exception):
    """Signals that a node other than the wanted one has answered at the entry."""


async def connect(route: Any, new_wire: Callable[[], Wire], seconds: float) -> Wire:
    """Connects over `route`, which is one network path to one peer. Raises Failed."""
    fleet, peer = route.fleet, route.peer
    for _ in range(ENTRY_ATTEMPTS):
        if not peer.is_entry and peer.node.name not in fleet.settings.nodes:
            raise Failed(f"{peer.node.name} is no longer in the fleet")
        if fleet.trust.credentials is None:
            raise Failed(fleet.trust.obstacle())
        wire: Wire = await route.dial(new_wire, seconds)
        try:
            await asyncio.wait_for(_secure(route, wire), seconds)
            return wire
        except asyncio.TimeoutError:
            raise Failed(f"no TLS handshake within {seconds:g} s") from None
        except OtherVoter:
            continue
        finally:
            if wire.member is None:
                wire.abort("no mutual TLS")
    raise Failed("only others answer at the entry")


async def _secure(route: Any, wire: Wire) -> None:
    """Upgrades a connection to mutual TLS, and checks who answers. Raises Failed or OtherVoter."""
    fleet, peer = route.fleet, route.peer
    offer, context = Offer(through_edge=route.way.tls), fleet.trust.credentials.client
    lines = [*route.lines(), AGENT, *offer.lines()]
    wire.send(write_head(b"GET %s HTTP/1.1" % MTLS, lines))
    response = await _read_head(wire)
    if response.status != 101:
        if response.value(b"x-p2p-fault"):
            raise Failed(f"answered {response.status}: it does not offer mutual TLS")
        raise Failed(foreign_answer(response, peer.node.name))
    certificate = certificate_of(await offer.secure(wire, response, context))
    verdict = await _read_head(wire)
    member = admit(certificate, fleet.settings)
    if member is None:
        raise Failed("its certificate is not in this node's list")
    if member.role != VOTER if peer.is_entry else member.name != peer.node.name:
        if route.is_shared():
            raise OtherVoter
        raise Failed(f"{member.name} answered, not {peer.node.name}")
    if verdict.status != 204:
        raise Failed(f"{member.name} does not admit this node's certificate")
    wire.certificate, wire.member = certificate, member


async def _read_head(wire: Wire) -> Response:
    try:
        head = await wire.head()
        if head is None:
            raise Failed(f"no answer: {wire.reason}")
        response: Response = read_response(head)
        return response
    except (Gone, ValueError, OverflowError) as mistake:
        raise Failed(f"no HTTP: {mistake}") from mistake


class Acceptor:
    """Accepts mutual TLS as the server. Each refusal is reported by `count(kind, message)`."""

    def __init__(self, fleet: Any, count: Callable[[str, str], None]) -> None:
        self._fleet, self._count = fleet, count
        self._unfinished: dict[Wire, None] = {}

    async def accept(self, wire: Wire, request: Request) -> bool:
        """Runs the handshake; returns whether the peer is admitted. Raises Gone or Malformed."""
        fleet = self._fleet
        if wire.member is not None:
            raise Malformed("the connection has mutual TLS already")
        context = fleet.trust.credentials.server
        certificate = certificate_of(await self.handshake(wire, request, context))
        member = admit(certificate, fleet.settings)
        if member is None or member.name == fleet.settings.node:
            self._count("certificate", f"{certificate.fingerprint} is not listed for a peer")
            error(wire, 403, "refused: certificate", [b"X-P2P-Fault: certificate"])
            return False
        wire.certificate, wire.member, wire.known = certificate, member, True
        wire.send(ADMITTED)
        return True

    async def handshake(self, wire: Wire, request: Request, context: ssl.SSLContext) -> Any:
        fleet = self._fleet
        # Mark the connection as idle, so that it can be evicted until the peer is authenticated.
        fleet.inbound.busy(wire, False)
        is_full = len(self._unfinished) >= max(MAX_HANDSHAKES, 2 * len(fleet.settings.nodes))
        if is_full and (oldest := first_to_go(list(self._unfinished))):
            del self._unfinished[oldest]
            oldest.abort("too many unfinished handshakes")
        self._unfinished[wire] = None
        try:
            return await accept_upgrade(wire, request, context, fleet.settings.headSeconds)
        except Gone as failure:
            self._count("handshake", str(failure))
            raise
        finally:
            self._unfinished.pop(wire, None)
