"""Asks lab hosts for a planted file, as a machine without a certificate would.

Usage: stranger.py TEXT ADDRESS,PORT...   It prints what each one did, as a list in JSON.
"""

from __future__ import annotations

import contextlib
import json
import socket
import sys
from concurrent.futures import ThreadPoolExecutor

PATHS = ("/.env.local", "/models/../.env.local")
SECONDS = 3


def answer_to(address: str, port: int, path: str) -> bytes:
    """Returns the start of the answer. Raises OSError if no connection is made."""
    answer = b""
    connection = socket.create_connection((address, port), SECONDS)
    with connection, contextlib.suppress(OSError):
        connection.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
        while len(answer) < 1 << 20 and (part := connection.recv(65536)):
            answer += part
    return answer


def ask(target: str) -> str:
    """Returns `closed`, `answers` or `leaks`."""
    address, _, port = target.partition(",")
    try:
        answers = [answer_to(address, int(port), path) for path in PATHS]
    except OSError:
        return "closed"
    return "leaks" if any(sys.argv[1].encode() in one for one in answers) else "answers"


if __name__ == "__main__":
    with ThreadPoolExecutor(32) as pool:
        print(json.dumps(list(pool.map(ask, sys.argv[2:]))))
