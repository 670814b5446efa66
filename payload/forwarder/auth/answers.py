"""
Writes and reads the header that marks an answer as a forwarder's own or its daemon's.

Mutual TLS proves who has answered. Forwarders of 0.14.0 still demand all six fields, including the
time and a final `-`, so those stay on the wire.
"""

from __future__ import annotations

import time

from forwarder.http.http1 import Response

HEADER, VERSION = b"x-p2p-answer", b"p2p1"
# Edges may challenge visitors without a user agent.
AGENT = b"User-Agent: p2p-fleet"


def answer_line(node: bytes, status: int, fault: str | None = None) -> bytes:
    """Returns the header line. `fault` names why the forwarder answers in its daemon's place."""
    word, now = (fault or "-").encode(), int(time.time() * 1000)
    return b"%s: %s %s %d %s %d -" % (HEADER, VERSION, node, status, word, now)


def has_answer_line(response: Response) -> bool:
    fields = (response.value(HEADER) or b"").split(b" ")
    return len(fields) == 6 and fields[0] == VERSION and fields[2] == b"%d" % response.status


def foreign_answer(response: Response, node: str) -> str:
    """Describes an answer that has come from something on the way to a node."""
    if response.value(b"cf-mitigated") == b"challenge":
        return (
            "Cloudflare answered with a challenge: "
            "turn off Bot Fight Mode and Under Attack mode for the zone"
        )
    return f"answered {response.status}, but not by {node}"
