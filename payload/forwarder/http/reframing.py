"""
Decides how a response's body is framed for the client. A body that ends with its connection looks
whole wherever it is cut, so it travels in chunks as far as possible: only the last chunk completes
it.
"""

from __future__ import annotations

from typing import Any, Callable, NamedTuple

from forwarder.http.http1 import Chunked, Request, Response, UntilEnd

CHUNK_HEADERS = (b"transfer-encoding", b"trailer")


class Outgoing(NamedTuple):
    first: bytes
    lines: list[bytes]
    # This turns a piece of the body that arrives into the bytes to send.
    recode: Callable[[memoryview], bytes] | None = None
    # This is sent after a body that has arrived whole.
    end: bytes = b""


def reframe(request: Request, response: Response, body: Any) -> Outgoing:
    if request.version == b"HTTP/1.0":
        # Such a client knows no chunks. A reset tells it that a body was cut.
        recode = content_of(body) if isinstance(body, Chunked) else None
        return Outgoing(response.first, response.lines(CHUNK_HEADERS), recode)
    if isinstance(body, UntilEnd):
        first = b"HTTP/1.1" + response.first[len(response.version) :]
        lines = [*response.lines(), b"Transfer-Encoding: chunked"]
        return Outgoing(first, lines, as_chunk, b"0\r\n\r\n")
    return Outgoing(response.first, response.lines())


def as_chunk(part: memoryview) -> bytes:
    return b"%x\r\n%s\r\n" % (len(part), part)


def content_of(body: Chunked) -> Callable[[memoryview], bytes]:
    """Returns a function that gives the content which `body` has passed since the last call."""
    pieces: list[memoryview] = []
    body.on_content = pieces.append

    def take(_part: memoryview) -> bytes:
        content = b"".join(pieces)
        pieces.clear()
        return content

    return take
