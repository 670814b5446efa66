"""
Samples the daemon's claims (requests for a job) and heartbeats for comparison.py. Their times come
from the forwarder, the local proxy that carries the daemon's traffic to its peers.
"""

from __future__ import annotations

import time

from agent.canary.excuses import Sample
from agent.canary.request import Leader
from agent.daemon import health
from agent.jobs import running_jobs
from agent.macos import IS_MAC
from agent.network import builtin_peers, forwarder_status, ports
from agent.system import files

# The daemon asks for no work at or above this GPU load, or this CPU load if it has no GPU.
BUSY_PERCENT = {"gpu": 90, "cpu": 30}
TIMEOUT_SECONDS = 4
SYN_SENT = "02"


def is_dialling(port: int) -> bool:
    """Tells whether a TCP connection to a daemon port is still opening. On macOS, assumes so."""
    if IS_MAC:
        return True
    tables = (files.text_of(f"/proc/net/{name}") for name in ("tcp", "tcp6"))
    rows = (line.split() for table in tables for line in table.splitlines()[1:])
    waiting = {ports.address_of(row[2])[1] for row in rows if row[3] == SYN_SENT}
    return not waiting.isdisjoint((port, builtin_peers.PORT))


def why_busy(report: dict[str, object], has_gpu: bool) -> str | None:
    """Returns why the daemon is too busy to claim a job. Selfplay jobs do not block claims."""
    if health.number(report.get("training_jobs")):
        return "it was training"
    unit = "gpu" if has_gpu else "cpu"
    if (health.number(report.get(f"{unit}_percent")) or 0) >= BUSY_PERCENT[unit]:
        return f"its {unit.upper()} was busy"
    if any(job["accounted"] and job["kind"] != "selfplay" for job in running_jobs.fact()):
        return "it had a job"
    return None


def why_no_claims(report: dict[str, object], is_drained: bool, reachable: set[str]) -> str | None:
    leader = health.text(report.get("leader_id"))
    if is_drained:
        return "it is drained"
    if not leader:
        return "it knew no leader"
    if leader == report.get("node_id"):
        return "it leads"
    return None if leader in reachable else "the leader could not be reached"


def ask_leader(leader: Leader) -> tuple[float | None, bool]:
    """Returns the planned leader's uptime, or None without an answer, and whether it leads."""
    report = health.get(leader["address"], leader["port"], "/health", TIMEOUT_SECONDS)[1] or {}
    if report.get("node_id") != leader["node"]:
        return None, False
    return health.number(report.get("uptime_seconds")), report.get("role") == "leader"


class Observer:
    """Observes one process of the daemon."""

    def __init__(self, address: str, port: int) -> None:
        self._address, self._port = address, port
        self._has_gpu: bool | None = None
        self._forwarder: int | None = None

    def _get_json(self, path: str) -> dict[str, object]:
        return health.get(self._address, self._port, path, TIMEOUT_SECONDS)[1] or {}

    def sample(self) -> Sample:
        if self._has_gpu is None and isinstance(own := self._get_json("/status").get("self"), dict):
            self._has_gpu = own.get("has_gpu") is True
        report = self._get_json("/health")
        uptime, answered = health.number(report.get("uptime_seconds")), time.monotonic()
        if uptime is None or self._has_gpu is None:
            return Sample(answered, why_unobserved="the daemon answered too slowly")
        summary, now = forwarder_status.summary(), time.monotonic()
        if "activity" not in summary:
            return Sample(now, uptime, why_unobserved="its forwarder gave no counts")
        activity, started = summary["activity"], answered - uptime
        self._forwarder = self._forwarder or summary["pid"]
        watched = summary["watched"].items()
        reachable = {name for name, peer in watched if peer["active"] and peer["daemon"] == "up"}

        def times(key: str) -> tuple[float, ...]:
            return tuple(now - age for age in activity.get(key, []) if now - age >= started)

        return Sample(
            at=now,
            uptime=uptime,
            claims=times("claimsSent"),
            heartbeats=times("heartbeatsSent"),
            job_claims=times("jobClaims"),
            last_claim=activity["lastClaim"],
            why_unobserved=None if summary["pid"] == self._forwarder else "its forwarder restarted",
            why_busy=why_busy(report, self._has_gpu),
            why_no_claims=why_no_claims(report, summary["drained"], reachable),
            is_isolated=not reachable,
            is_dialling=is_dialling(self._port),
            leader=health.text(report.get("leader_id")) or None,
            reachable=frozenset(reachable),
        )
