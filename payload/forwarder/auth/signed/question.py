"""What a request says about its sender, what its answer proves, and a GET of the forwarder's own."""
from typing import Any
from forwarder.auth.signed.identity import ANYBODY, read_answer, sign
from forwarder.http.dial import Failed
from forwarder.http.http1 import Chunked, Length, Response, write_head

# Edges may challenge visitors without one.
AGENT = b"User-Agent: p2p-fleet"


def foreign_answer(response: Response, node: str) -> str:
    """Describes an answer that has come from something on the way to a node."""
    if response.value(b"cf-mitigated") == b"challenge":
        return "Cloudflare answered with a challenge: turn off Bot Fight Mode and Under Attack mode for the zone"
    return "answered %d, but not by %s" % (response.status, node)


class Again(Exception):
    """Refused for a reason that this node knows now: the next question may be answered."""


class Proof:
    """`lines` are the headers of the path and of the signature. With mutual TLS `secret` is None. @raises Failed"""

    def __init__(self, route: Any, wire: Any, receiver: bytes, method: bytes, target: bytes, body: Any) -> None:
        peer, fleet = route.peer, route.fleet
        self._member, self.secret, self._nonce = wire.member, None, b""
        if wire.member is not None:
            self.lines = [route.host_line]
            return
        if not fleet.trust.may_sign_to(peer.node.name):
            raise Failed(fleet.trust.obstacle() or "mutual TLS is required now")
        self.secret = peer.key()
        if route.way.tls and body.length == 0 and method in (b"POST", b"PUT", b"PATCH"):
            # cloudflared passes such an empty body on as a chunked one, so the receiver sees no length.
            body = Chunked()
        signature, self._nonce = sign(self.secret, fleet.name, fleet.settings.number, receiver, method, target, body, peer.now())
        self.lines = [*route.lines(), signature]

    def read(self, response: Any) -> Any:
        """As `read_answer`. A certificate, not the header, tells who has answered."""
        answer = read_answer(response, self.secret, self._nonce)
        return answer if answer is None or self._member is None else (self._member.name.encode(), *answer[1:])


class Question:
    """`head` is to be sent on the wire; an upgrade has header `lines` of its own. @raises Failed"""

    def __init__(self, route, wire, target, lines=()):
        peer, self.route = route.peer, route
        self.proof = Proof(route, wire, ANYBODY if peer.is_entry else peer.receiver, b"GET", target, Length(0))
        self.head = write_head(b"GET %s HTTP/1.1" % target, [*self.proof.lines, AGENT, b"Accept-Encoding: identity", *lines])

    def is_proven(self, response):
        return self.proof.read(response) is not None

    def judge(self, response):
        """(answering node, fault or None, its milliseconds). @raises Failed, Again"""
        peer, answer = self.route.peer, self.proof.read(response)
        if answer is None:
            if response.status != 401 or response.value(b"x-p2p-fault") != b"signature":
                raise Failed(foreign_answer(response, peer.node.name))
            peer.key_index += 1
            raise Again("it knows another fleet secret")
        _, fault, theirs = answer
        if fault in ("clock", "replay"):
            peer.follow_clock(theirs)
            raise Again("the clocks differ")
        if fault == "receiver" and self.route.is_shared():
            raise Again("only others answer at the entry")
        return answer
