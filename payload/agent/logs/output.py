"""
Reads the running daemon's output from the journal, or from its service manager's log files. The
daemon's own log file is unreliable, because an imported module can redirect the logging.
"""

from __future__ import annotations

import os
import select
import subprocess
import time

from agent.paths import DAEMON_LOG, SERVICE
from agent.services.program_text import written_log
from agent.system import shell
from agent.system.causes import START_LINE

# At most this much is read from the beginning of the output, and again from its end.
PART_BYTES = 1 << 19
# This much of each log file is searched for the daemon's start. supervisord rotates at 10 MB.
SEARCHED_BYTES = 11 << 20
ROTATED = ("", ".1", ".2", ".3")
JOURNAL_SECONDS = 3
START = START_LINE.encode()


def read_journal(since: float, *options: str) -> bytes:
    argv = ["journalctl", "-qa", "-u", SERVICE, "-o", "cat", f"--since=@{int(since)}", *options]
    data, end = b"", time.monotonic() + JOURNAL_SECONDS
    with subprocess.Popen(
        argv, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, env=shell.environment()
    ) as child:
        assert child.stdout is not None
        while (left := end - time.monotonic()) > 0 and select.select([child.stdout], [], [], left)[
            0
        ]:
            part = os.read(child.stdout.fileno(), PART_BYTES - len(data))
            if not part:
                break
            data += part
        child.kill()
    return data


def from_journal(started: float) -> list[bytes]:
    head = read_journal(started)
    if len(head) < PART_BYTES:
        return [head]
    return [head, b"\n".join(reversed(read_journal(started, "--reverse").split(b"\n")))]


def end_of(path: str, size: int) -> bytes:
    try:
        with open(path, "rb") as stream:
            stream.seek(max(0, os.path.getsize(path) - size))
            return stream.read(size)
    except FileNotFoundError:
        return b""


def from_files(path: str) -> list[bytes]:
    tail = end_of(path, PART_BYTES)
    for suffix in ROTATED if START not in tail else ():
        _, found, rest = end_of(path + suffix, SEARCHED_BYTES).rpartition(START)
        if found:
            return [rest[:PART_BYTES], tail]
    return [tail]


def read(manager: str, started: float) -> list[str]:
    """Returns the whole output, or else its beginning and its end, which may overlap."""
    parts = from_journal(started) if manager == "systemd" else from_files(written_log(DAEMON_LOG))
    # The first and the last line of a part may be incomplete.
    lines = (part.rpartition(START)[2].partition(b"\n")[2].rpartition(b"\n")[0] for part in parts)
    return [text.decode("utf-8", "replace") for text in lines if text]
