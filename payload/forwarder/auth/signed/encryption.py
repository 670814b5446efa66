"""
Encryption of the direct path, which leads over public networks. Whoever connects asks for it, and both the question and the
answer are signed, so that nobody on the way can make two nodes do without it.
"""
import asyncio, time
from forwarder.auth.signed.identity import answer_line
from forwarder.auth.signed.question import Again, Question
from forwarder.http.dial import Failed, start_tls
from forwarder.http.exchange import error
from forwarder.http.http1 import Response, read_response, write_head
from forwarder.http.wire import Gone, Wire

ENCRYPT = b"/.p2p/tls"
# The name in every certificate of the stack's.
NAME = "p2p-relay"
# Seconds after which a forwarder that cannot encrypt is asked again: an older one, until the next `up` reaches it.
LATER = 60.0
# Faults in the answer of a forwarder that does not know the question, and passes it on to its daemon.
PASSED_ON = (None, "daemon", "busy")
# The body with which 0.2.0 and 0.3.0 decline when they cannot load their certificate.
LOST_CERTIFICATE = b'{"error": "this node has no certificate", "by": "forwarder"}\n'
CLOSED = "it cannot load its certificate"


async def connect(route, make, seconds):
    """An encrypted wire to a peer's forwarder, or a plain one where that is of a release without encryption. @raises Failed"""
    try:
        return await asyncio.wait_for(_connect(route, make, seconds), seconds)
    except asyncio.TimeoutError:
        raise Failed("no connection within %g s" % seconds)


async def _connect(route, make, seconds):
    peer, fleet, last = route.peer, route.fleet, ""
    for _ in range(3 + len(fleet.secrets.keys)):
        certificate = fleet.secrets.certificate(peer.key())
        if certificate is None:
            raise Failed("this node cannot encrypt: %s" % (fleet.secrets.encryption_problem() or "no fleet secret"))
        wire = await fleet.dialler.open(route.way, make, seconds)
        if time.monotonic() < route.plain_until:
            return wire
        try:
            if await _is_willing(route, wire):
                await start_tls(wire, certificate.client, seconds, server_hostname=NAME)
                return wire
            last = "it cannot encrypt"
            if not route.plain_until:
                fleet.events.add("not encrypted", peer=peer.node.name, path=route.way.kind, reason=last)
            route.plain_until = time.monotonic() + LATER
        except Again as again:
            last = str(again)
        except BaseException:
            wire.abort("not encrypted")
            raise
        wire.abort("asked again")
    raise Failed(last)


async def _is_willing(route, wire):
    """@raises Failed, Again"""
    question = Question(route, wire, ENCRYPT, [b"Connection: Upgrade", b"Upgrade: TLS/1.2"])
    wire.send(question.head)
    try:
        head = await wire.head()
        if head is None:
            raise Failed("no answer: %s" % wire.reason)
        response = read_response(head)
        if response.value(b"x-p2p-fault") == b"encryption":
            raise Failed(CLOSED)
        node, fault, _ = question.judge(response)
        if fault not in PASSED_ON:
            raise Failed("%s refused it: %s" % (node.decode("ascii", "replace"), fault))
        if response.status == 404 and await _has_body(wire, response, LOST_CERTIFICATE):
            raise Failed(CLOSED)
        return response.status == 101
    except (Gone, ValueError, OverflowError) as mistake:
        raise Failed("no HTTP: %s" % mistake)


async def _has_body(wire: Wire, response: Response, expected: bytes) -> bool:
    framing, body = response.body(b"GET"), bytearray()
    if getattr(framing, "length", None) == len(expected):
        await wire.pump(framing, None, tee=body.extend)
    return body == expected


async def accept(fleet, wire, who):
    """The other side of `connect`. True when the connection may bring a request, encrypted. @raises Gone"""
    certificate = fleet.secrets.certificate(who.key)
    if certificate is None:
        # Without a proof: after any answer with one, senders of earlier releases go on in plaintext.
        error(wire, 503, "this node cannot encrypt", [b"X-P2P-Fault: encryption"])
        return False
    proof = answer_line(who.key, fleet.name, who.nonce, 101, None, fleet.clock.now())
    wire.send(write_head(b"HTTP/1.1 101 Switching Protocols", [b"Connection: Upgrade", b"Upgrade: TLS/1.2", proof]))
    try:
        await start_tls(wire, certificate.server, fleet.settings.headSeconds, server_side=True)
    except Failed as failure:
        raise Gone(str(failure))
    return True
