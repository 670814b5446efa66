"""
Finds and ends the processes that a service has started, also those that have left its process
group.
"""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import time

VARIABLE = "RINGRIFT_P2P_SERVICE"


def is_member(pid: int, mark: bytes) -> bool:
    try:
        # A container on this machine may be another node, with a service of the same name.
        if os.readlink(f"/proc/{pid}/ns/pid") != os.readlink("/proc/self/ns/pid"):
            return False
        with open(f"/proc/{pid}/environ", "rb") as stream:
            variables = stream.read()
        # A process that has ended has no command line.
        with open(f"/proc/{pid}/cmdline", "rb") as stream:
            is_alive = stream.read(1) != b""
        return is_alive and (mark in variables.split(b"\0") or os.getpgid(pid) == os.getpid())
    except OSError:
        return False


def members() -> list[int]:
    """
    Returns the service's processes, except the runner. macOS has no /proc, so only the process
    group is found there.
    """
    if os.path.isdir("/proc/self"):
        mark = f"{VARIABLE}={os.environ[VARIABLE]}".encode()
        pids = [int(name) for name in os.listdir("/proc") if name.isdigit()]
        found = [pid for pid in pids if is_member(pid, mark)]
    else:
        table = subprocess.check_output(["ps", "-axo", "pid=,pgid=,stat="], start_new_session=True)
        rows = [line.split() for line in table.decode().splitlines()]
        found = [int(pid) for pid, group, stat in rows if int(group) == os.getpid() and stat < "Z"]
    return [pid for pid in found if pid != os.getpid()]


def end(seconds: float) -> None:
    """Sends SIGTERM to all members, and SIGKILL to those that are left after `seconds`."""
    for number, patience in ((signal.SIGTERM, seconds), (signal.SIGKILL, 1)):
        deadline = time.monotonic() + patience
        told: set[int] = set()
        while left := members():
            for pid in set(left) - told:
                told.add(pid)
                with contextlib.suppress(OSError):
                    os.kill(pid, number)
            if time.monotonic() > deadline:
                break
            time.sleep(0.1)
