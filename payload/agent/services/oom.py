"""
Sets OOM scores, so that the kernel kills the daemon and its jobs before the services that keep the
host reachable. Raising a score needs no privilege; lowering one is not always allowed.
"""

from __future__ import annotations

from agent.machine import inspection
from agent.system import files
from agent.system.job_score import ALL_USERS, CAP_SYS_RESOURCE

PROTECTED = -900
# Keep the protected services and UNIT_LINE in sync with components/host/renderService.ts.
SERVICES = ("forwarder", "tailscaled")
UNIT_LINE = f"OOMScoreAdjust={PROTECTED}\n"
LOWER = f"{{ echo {PROTECTED} > /proc/self/oom_score_adj; }} 2>/dev/null"


def score_of(pid: int | None) -> int | None:
    data = inspection.quiet_read(f"/proc/{pid}/oom_score_adj") if pid else None
    return int(data) if data else None


def may_lower() -> bool:
    """Tells whether we may lower scores, which needs CAP_SYS_RESOURCE outside user namespaces."""
    caps = files.text_of("/proc/self/status").partition("\nCapEff:")[2].split()[:1] or ["0"]
    is_initial_namespace = files.text_of("/proc/self/uid_map").split() == ALL_USERS
    return bool(int(caps[0], 16) >> CAP_SYS_RESOURCE & 1) and is_initial_namespace


def set_score(pid: int, score: int) -> bool:
    """Sets the OOM score of a process. Returns False if the kernel refuses it."""
    try:
        with open(f"/proc/{pid}/oom_score_adj", "w") as stream:
            stream.write(str(score))
    except OSError:
        return inspection.stat_of(pid)[0] is None
    return True


def set_family_score(pid: int, score: int) -> bool:
    """Sets a process's score first, so that new jobs inherit it, and then its descendants'."""
    is_done = set_score(pid, score)
    for other, _ in inspection.processes():
        if pid in inspection.lineage(other):
            set_score(other, score)
    return is_done
