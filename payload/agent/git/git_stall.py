"""
Runs a git command that talks to a server, and ends it once it stalls. git's own limit covers only
HTTP, and only after the connection is made, for which Linux waits over two minutes.
"""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import time
from typing import Any

from agent.machine import inspection

QUIET_SECONDS = 60.0


class Stalled(Exception):
    """The command has received nothing, and done nothing, for QUIET_SECONDS."""


def family_of(pid: int) -> list[int]:
    """Returns git and its helpers, such as ssh and index-pack."""
    return [one for one, _ in inspection.processes() if pid in inspection.lineage(one)]


def bytes_moved(pids: list[int]) -> list[bytes]:
    """Returns how much each process has read and written. Only Linux may tell."""
    counters = (inspection.quiet_read(f"/proc/{pid}/io") or b"" for pid in pids)
    return [b" ".join(text.split()[:4]) for text in counters]


def without_progress(output: bytes) -> bytes:
    """Keeps only the last state of each progress line."""
    return b"\n".join(line.rstrip(b"\r").rpartition(b"\r")[2] for line in output.split(b"\n"))


def run(command: list[str], seconds: float, **options: Any) -> subprocess.CompletedProcess[bytes]:
    """
    Works like `subprocess.run`, and raises Stalled. Output is a sign of life, such as that of
    `--progress`, and so are the bytes that have not made a whole packet yet.
    """
    pipe, start = subprocess.PIPE, time.monotonic()
    signs: object = None
    with subprocess.Popen(
        command, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, **options
    ) as child:
        try:
            while True:
                try:
                    stdout, stderr = child.communicate(timeout=QUIET_SECONDS / 60)
                    break
                except subprocess.TimeoutExpired as so_far:
                    seen = so_far.stdout, so_far.stderr, bytes_moved(family_of(child.pid))
                now = time.monotonic()
                if seen != signs:
                    signs, since = seen, now
                if now - since >= QUIET_SECONDS:
                    raise Stalled
                if now - start >= seconds:
                    raise subprocess.TimeoutExpired(command, seconds)
        finally:
            for pid in family_of(child.pid) if child.poll() is None else ():
                with contextlib.suppress(OSError):
                    os.kill(pid, signal.SIGKILL)
    return subprocess.CompletedProcess(command, child.returncode, stdout, without_progress(stderr))
