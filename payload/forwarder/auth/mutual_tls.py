"""
Opens and accepts mutual TLS connections between forwarders (payload/forwarder/README.md).

The client upgrades an HTTP connection (a `Wire`) to TLS, and each side looks the other's
certificate up in its list of nodes. While a fleet migrates to mutual TLS, a client may fall back to
requests signed with the shared secret. The "entry" is a tunnel address that all voters share, so
reaching a particular voter there can take several attempts.
"""

from __future__ import annotations

import asyncio
import ssl
import time
from typing import Any, Callable

from forwarder.auth.admission import Member, admit, certificate_of
from forwarder.auth.signed.identity import ANYBODY, read_answer, sign
from forwarder.auth.signed.question import AGENT, Again, foreign_answer
from forwarder.config.identity_settings import VOTER
from forwarder.http.connection_limit import first_to_go
from forwarder.http.dial import Failed
from forwarder.http.exchange import error
from forwarder.http.http1 import Length, Malformed, Request, Response, read_response, write_head
from forwarder.http.upgrade import WEBSOCKET, Offer, accept_upgrade
from forwarder.http.wire import Gone, Wire

MTLS = b"/.p2p/mtls"
# The server sends this once it accepts the client's certificate. The client must wait for it,
# because in TLS 1.3 its handshake ends before the server has checked the certificate.
ADMITTED = write_head(b"HTTP/1.1 204 No Content", [])
# A peer that is not ready for mutual TLS gets signed requests for this long.
FALLBACK_SECONDS = 30.0
# Unfinished handshakes use memory. At this limit, the busiest caller's oldest one is aborted.
# A large fleet has two for each node, because all connect at once after a restart of this process.
MAX_HANDSHAKES = 128


class NotReady(Failed):
    """Signals that an authenticated peer cannot use mutual TLS yet. Only this allows a fallback."""


async def connect(route: Any, new_wire: Callable[[], Wire], seconds: float, attempts: int) -> Wire:
    """
    Connects over `route`, which is one network path to one peer. The connection has mutual TLS or,
    if allowed, is for signed requests. `Again` causes another attempt. Raises Failed.
    """
    fleet, peer, last_error = route.fleet, route.peer, ""
    wire: Wire
    for _ in range(attempts):
        if not peer.is_entry and peer.node.name not in fleet.settings.nodes:
            raise Failed(f"{peer.node.name} is no longer in the fleet")
        if fleet.trust.signs(route):
            break
        if fleet.trust.credentials is None:
            raise Failed(fleet.trust.failure or "cannot encrypt")
        wire = await route.dial(new_wire, seconds)
        try:
            await asyncio.wait_for(_secure(route, wire), seconds)
            return wire
        except asyncio.TimeoutError:
            raise Failed(f"no TLS handshake within {seconds:g} s") from None
        except Again as again:
            last_error = str(again)
        except NotReady as reason:
            if not fleet.trust.may_sign_to(peer.node.name):
                raise
            if not route.signed_until:
                fleet.events.add("no mutual TLS", peer=peer.node.name, reason=reason)
            route.signed_until = time.monotonic() + FALLBACK_SECONDS
            break
        finally:
            if wire.member is None:
                wire.abort("no mutual TLS")
    else:
        raise Failed(last_error)
    wire = await route.open_signed(new_wire, seconds)
    return wire


async def _secure(route: Any, wire: Wire) -> None:
    """Upgrades a connection to mutual TLS, and checks who has answered. Raises Failed or Again."""
    fleet, peer = route.fleet, route.peer
    offer, context = Offer(through_edge=route.way.tls), fleet.trust.credentials.client
    lines = [*route.lines(), AGENT, *offer.lines()]
    secret = peer.key() if fleet.trust.may_sign_to(peer.node.name) else None
    nonce = b""
    if secret is not None:
        # Address the signature to ANYBODY, not to the peer. A forwarder without mutual TLS then
        # sends a signed refusal, instead of passing the request to its daemon.
        number, now = fleet.settings.number, peer.now()
        signature, nonce = sign(secret, fleet.name, number, ANYBODY, b"GET", MTLS, Length(0), now)
        lines.append(signature)
    wire.send(write_head(b"GET %s HTTP/1.1" % MTLS, lines))
    response = await _read_head(wire)
    if response.status != 101:
        raise _declined(route, response, secret, nonce)
    certificate = certificate_of(await offer.secure(wire, response, context))
    verdict = await _read_head(wire)
    member = admit(certificate, fleet.settings)
    if member is None:
        raise NotReady("its certificate is not in this node's list")
    if member.role != VOTER if peer.is_entry else member.name != peer.node.name:
        if route.is_shared():
            raise Again("only others answer at the entry")
        raise Failed(f"{member.name} answered, not {peer.node.name}")
    if verdict.status != 204:
        raise NotReady(f"{member.name} does not admit this node's certificate")
    wire.certificate, wire.member = certificate, member
    peer.is_mutual, route.signed_until = True, 0.0


async def _read_head(wire: Wire) -> Response:
    try:
        head = await wire.head()
        if head is None:
            raise Failed(f"no answer: {wire.reason}")
        response: Response = read_response(head)
        return response
    except (Gone, ValueError, OverflowError) as mistake:
        raise Failed(f"no HTTP: {mistake}") from mistake


def _declined(route: Any, response: Response, secret: bytes | None, nonce: bytes) -> Exception:
    """Returns the error for a declined upgrade. An unsigned refusal may be a downgrade attack."""
    peer, trust = route.peer, route.fleet.trust
    answer = secret and read_answer(response, secret, nonce)
    if not answer:
        if secret and response.value(b"x-p2p-fault") == b"signature":
            peer.key_index += 1
            return Again("it knows another fleet secret")
        if response.value(b"x-p2p-fault"):
            return Failed(f"answered {response.status}: it does not offer mutual TLS")
        return Failed(foreign_answer(response, peer.node.name))
    name = answer[0].decode("ascii", "replace")
    if trust.may_sign_to(name) and (peer.is_entry or name == peer.node.name):
        peer.is_mutual = False
        return NotReady("it does not offer mutual TLS")
    if route.is_shared():
        return Again("only others answer at the entry")
    return Failed(f"{name} answered, not {peer.node.name}")


def is_carried(wire: Wire, request: Request) -> bool:
    """Tells whether an upgrade request came through a Cloudflare tunnel or a relay."""
    is_websocket = (request.value(b"upgrade") or b"").lower() == WEBSOCKET
    return is_websocket or wire.transport.get_extra_info("socket") is None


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
        self._end_fallback(member)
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

    def _end_fallback(self, member: Member) -> None:
        peer = self._fleet.peers.get(member.name)
        if peer is not None:
            for route in peer.routes.values():
                route.signed_until = 0.0
