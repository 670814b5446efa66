"""Sends the forwarder's own requests to a daemon, over the same paths as the daemon's."""

from __future__ import annotations

import asyncio
import json
import socket
from typing import Any, NamedTuple, Sequence

from forwarder.http.http1 import read_response, write_head
from forwarder.http.request_server import RequestServer

MAX_ANSWER_BYTES = 16 << 20


class NoAnswer(Exception):
    """Signals that no answer came. The request may or may not have been carried out."""


class Answer(NamedTuple):
    status: int
    # This is the whole message, for passing it on.
    raw: bytes
    # This is empty unless the body is a JSON object.
    fields: dict[str, Any]

    def describe(self) -> str:
        said = self.fields.get("error") or self.fields.get("status")
        return f"answered {self.status}: {said}" if said else f"answered {self.status}"


async def request(
    server: RequestServer, first: bytes, lines: Sequence[bytes], body: bytes, timeout: float
) -> Answer:
    """
    Sends a request through a server, and returns the answer. It works without the server's
    listener, which is closed while the daemon is down.
    """
    ours, theirs = socket.socketpair()
    await asyncio.get_event_loop().create_unix_connection(server.make, sock=theirs)
    reader, writer = await asyncio.open_unix_connection(sock=ours)
    try:
        # With HTTP/1.0 the answer has no chunks, and ends with the connection.
        head = [b"Host: localhost", b"Content-Length: %d" % len(body), *lines]
        writer.write(write_head(first + b" HTTP/1.0", head) + body)
        raw = await asyncio.wait_for(_read_all(reader), timeout)
        return _parse(raw)
    except asyncio.TimeoutError as error:
        raise NoAnswer(f"no answer within {timeout:.0f} s") from error
    except (OSError, ValueError, OverflowError) as error:
        raise NoAnswer(f"no answer: {error}") from error
    finally:
        writer.close()


async def _read_all(reader: asyncio.StreamReader) -> bytes:
    data = bytearray()
    while part := await reader.read(1 << 16):
        data += part
        if len(data) > MAX_ANSWER_BYTES:
            raise OverflowError("it is too large")
    return bytes(data)


def _parse(raw: bytes) -> Answer:
    head, separator, body = raw.partition(b"\r\n\r\n")
    if not separator:
        raise ValueError("the connection was closed")
    try:
        fields = json.loads(body)
    except (ValueError, RecursionError):
        fields = None
    return Answer(
        read_response(head + separator).status, raw, fields if isinstance(fields, dict) else {}
    )
