"""
Chooses the OOM score of the daemon, its jobs and the team's services. The kernel has to kill these
before the support services that keep the host reachable. Where those have a negative score, 0 is
enough, and size decides between the daemon and any other program. Elsewhere the score is raised.

The launcher contains this file, so it imports only the standard library.
"""

from __future__ import annotations

import contextlib
import os

BY_SIZE, RAISED = 0, 500
CAP_SYS_RESOURCE = 24
ALL_USERS = ["0", "0", "4294967295"]


def proc_words(pid: int, file: str) -> list[str]:
    with open(f"/proc/{pid}/{file}", errors="replace") as stream:
        return stream.read().split()


def are_services_protected(pid: int, manager: str | None) -> bool:
    """Tells whether support services that start like this process get their negative score."""
    # The kernel refuses a negative score in any user namespace but the first.
    if proc_words(pid, "uid_map") != ALL_USERS:
        return False
    if manager == "systemd":
        return True
    # Under supervisord a service lowers its own score, which needs root with this capability.
    status = proc_words(pid, "status")
    user, capabilities = (status[status.index(label) + 1] for label in ("Uid:", "CapBnd:"))
    return user == "0" and bool(int(capabilities, 16) >> CAP_SYS_RESOURCE & 1)


def score_to_set(pid: int, manager: str | None) -> int | None:
    """Returns the score that a process should get. It is None if it has it, or has no score."""
    try:
        score = int(proc_words(pid, "oom_score_adj")[0])
        # Unprotected services may have inherited a high score too, so it is never lowered there.
        wanted = BY_SIZE if are_services_protected(pid, manager) else max(score, RAISED)
    except (IndexError, OSError, ValueError):
        return None
    return None if score == wanted else wanted


def set_own_score(manager: str | None) -> None:
    """Replaces the score that this process has inherited, as far as the kernel allows it."""
    score = score_to_set(os.getpid(), manager)
    if score is not None:
        with contextlib.suppress(OSError), open("/proc/self/oom_score_adj", "w") as stream:
            stream.write(str(score))
