"""
Checks that a leader serves its workers' claims for work after an installation, by the counts of its
forwarder. No worker can try that part of a release. A run does this in
components/features/releaseChecks/.
"""

from __future__ import annotations

import time
from typing import TypedDict

from node_folder import InstallError

from agent.daemon import health
from agent.network import forwarder_status

# components/fleet/work/ has the same limits.
LEADER_SECONDS, RECENT_SECONDS, FAILURES_IN_A_ROW = 150, 45, 3
POLL_SECONDS = 2
NO_CAPACITY = 429


class Claims(TypedDict, total=False):
    failedInARow: int
    lastStatus: int | None
    lastAgeSeconds: float | None
    servedAgeSeconds: float | None


def is_within(age: float | None, seconds: float) -> bool:
    return age is not None and age <= seconds


def read_claims() -> Claims:
    claims: Claims = forwarder_status.summary().get("activity", {}).get("claims", {})
    return claims


def keeps_failing(claims: Claims) -> bool:
    is_recent = is_within(claims.get("lastAgeSeconds"), RECENT_SECONDS)
    return is_recent and claims["failedInARow"] >= FAILURES_IN_A_ROW


class LeaderCheck:
    """Is made before the installation, since the counts begin anew when the forwarder restarts."""

    def __init__(self, address: str, port: int) -> None:
        self._daemon = address, port
        self._before, self._has_led = read_claims(), self._role() == "leader"

    def _role(self) -> str | None:
        role: str | None = (health.health_fact(*self._daemon) or {}).get("role")
        return role

    def run(self, has_restarted: bool, way_back: str) -> str | None:
        """Returns why nothing could be shown, if so. Raises InstallError if the leader refuses."""
        if not has_restarted and not keeps_failing(self._before):
            return None
        if not forwarder_status.is_installed():
            return "only a forwarder counts claims (p2p:paths)"
        began = time.monotonic()
        # The workers have just restarted too, and then pause before their first claim.
        is_asked = is_within(self._before.get("lastAgeSeconds"), 2 * LEADER_SECONDS)
        while True:
            claims, waited = read_claims(), time.monotonic() - began
            if is_within(claims.get("servedAgeSeconds"), waited):
                return None
            is_asked = is_asked or is_within(claims.get("lastAgeSeconds"), RECENT_SECONDS)
            if not is_asked:
                return "no worker was asking for work"
            is_full = claims.get("lastStatus") == NO_CAPACITY
            if is_full and is_within(claims["lastAgeSeconds"], waited):
                return "it found no worker with the capacity for a job (HTTP 429)"
            if waited >= LEADER_SECONDS:
                break
            time.sleep(POLL_SECONDS)
        if keeps_failing(claims):
            fault = "has refused every claim for work"
        elif self._has_led and self._role() not in ("leader", None):
            fault = "has not taken its role, and has given no work"
        else:
            return "the workers stopped asking for work"
        raise InstallError(
            f"the leader is installed, but {fault} for {LEADER_SECONDS} s\n{way_back}"
        )
