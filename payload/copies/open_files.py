"""Tells whether another process has a file open, as far as this user can see."""

from __future__ import annotations

import contextlib
import os
import stat
import subprocess
from typing import Iterator

LSOF = "/usr/sbin/lsof"


def is_open(path: str, for_writing: bool = False) -> bool:
    return any(holders(path, for_writing))


def holders(path: str, for_writing: bool = False) -> Iterator[int]:
    """Yields the IDs of the other processes that have a file open."""
    real = os.path.realpath(path)
    if not os.path.isdir("/proc/self/fd"):
        return holders_by_lsof(real, for_writing)
    others = (pid for pid in os.listdir("/proc") if pid.isdigit() and int(pid) != os.getpid())
    return (int(pid) for pid in others if holds(pid, real, for_writing))


def holds(pid: str, real: str, for_writing: bool) -> bool:
    try:
        links = [f"/proc/{pid}/fd/{name}" for name in os.listdir(f"/proc/{pid}/fd")]
    except OSError:
        return False
    for link in links:
        # The descriptor may be closed by now. The link's mode tells how the file was opened.
        with contextlib.suppress(OSError):
            if os.readlink(link) == real and (
                not for_writing or os.lstat(link).st_mode & stat.S_IWUSR
            ):
                return True
    return False


def holders_by_lsof(real: str, for_writing: bool) -> Iterator[int]:
    """Asks lsof, on macOS. A line `pPID` begins a process; `au` and `aw` mean that it may write."""
    command = [LSOF, "-w", "-Fa", "-p", f"^{os.getpid()}", "--", real]
    output = subprocess.run(command, capture_output=True, check=False).stdout
    for process in (b"\n" + output).split(b"\np")[1:]:
        pid, *lines = process.split()
        if not for_writing or b"au" in lines or b"aw" in lines:
            yield int(pid)
