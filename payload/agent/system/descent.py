"""
Ends the jobs of a daemon that has ended. systemd does that with a cgroup; supervisord has none.

A job can leave its process group, its session and its parent, and drop its environment, but it
keeps the resource limits that it has inherited. So the daemon's process ID is stored in the limit
on file locks, which Linux has not enforced since 2.4. That needs no privilege and no disk.

The launcher contains this file, so it imports only the standard library.
"""

from __future__ import annotations

import contextlib
import os
import resource
import signal
import sys
import time

RLIMIT_LOCKS = 10
# The limit is this number plus the process ID.
FIRST_MARK = 8770 * 10**7
MAX_PID = 1 << 22
# A job that hangs in a driver must not keep the next daemon from starting.
KILL_SECONDS = 20


def proc_fields(pid: int, file: str, label: bytes) -> list[bytes]:
    """Returns the words after a label in a file of /proc; none if the process is gone."""
    try:
        with open(f"/proc/{pid}/{file}", "rb") as stream:
            return stream.read().partition(b"\n" + label)[2].partition(b"\n")[0].split()
    except OSError:
        return []


def mark(pid: int, daemon: int) -> None:
    """Marks a process and its future descendants as a daemon's, where the kernel allows it."""
    if sys.platform != "linux":
        return
    with contextlib.suppress(OSError, ValueError):
        hard = resource.prlimit(pid, RLIMIT_LOCKS)[1]
        resource.prlimit(pid, RLIMIT_LOCKS, (FIRST_MARK + daemon, hard))


def daemon_of(pid: int) -> int | None:
    """Returns the daemon from which a running process descends. A daemon descends from itself."""
    limit = b"".join(proc_fields(pid, "limits", b"Max file locks")[:1])
    if not limit.isdigit() or not 0 < int(limit) - FIRST_MARK <= MAX_PID:
        return None
    has_ended = proc_fields(pid, "status", b"State:")[:1] in ([], [b"Z"])
    is_in_other_container = len(proc_fields(pid, "status", b"NSpid:")) > 1
    return None if has_ended or is_in_other_container else int(limit) - FIRST_MARK


def orphans() -> list[int]:
    """Returns the descendants of daemons that have ended."""
    daemons = {int(name): daemon_of(int(name)) for name in os.listdir("/proc") if name.isdigit()}
    # If a job has restarted sshd or supervisord, then those and this process carry its mark.
    spared = {None, daemon_of(os.getpid())} | {pid for pid in daemons if daemons[pid] == pid}
    return [pid for pid, daemon in daemons.items() if daemon not in spared]


def end_orphans() -> None:
    """Kills the orphans, as KillMode=mixed does, and waits until they are gone."""
    deadline = time.monotonic() + KILL_SECONDS
    out_of_reach: set[int] = set()
    while (left := set(orphans()) - out_of_reach) and time.monotonic() < deadline:
        for pid in left:
            try:
                os.kill(pid, signal.SIGKILL)
            except OSError:
                out_of_reach.add(pid)
        time.sleep(0.05)
