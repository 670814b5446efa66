"""Exports this host's view of self-managed nodes, which the stack does not deploy over SSH."""

from __future__ import annotations

import os
from typing import Any

from agent.daemon import health
from agent.network import forwarder_status
from exporter.daemon_watch import option, release

# A peer counts as down after four missed heartbeats, although daemons list it as alive for minutes.
RECENT_SECONDS = 60


def is_up(name: str, status: dict[str, Any], watched: dict[str, Any]) -> bool:
    """
    Tells whether a node's daemon is up. `watched` has the ping results of the forwarder (our
    proxy), which notices failures first. `status`, the local daemon's view, is the fallback.
    """
    peer = watched.get(name)
    if peer and not peer["up"]:
        return False
    if peer and peer["daemon"] not in (None, "unknown"):
        return bool(peer["daemon"] == "up")
    return name in status["alive"] and status["heard"].get(name, 0) <= RECENT_SECONDS


def look() -> list[tuple[str, dict[str, str], float]]:
    """Returns metric samples for each such node, or none if the local daemon does not answer."""
    names = [name for name in os.environ.get("SELF_MANAGED", "").split(",") if name]
    installed = release() if names else None
    if not installed:
        return []
    argv = installed["launch"]["argv"]
    listen = option(argv, "--host", "0.0.0.0")
    address = {"0.0.0.0": "127.0.0.1", "::": "::1"}.get(listen, listen)
    status = health.status_fact(address, int(option(argv, "--port", "8770")))
    if status["error"]:
        return []
    status["alive"] = set(status["alive"])
    watched = (forwarder_status.fact() or {}).get("watched", {})
    samples: list[tuple[str, dict[str, str], float]] = []
    for name in names:
        up = is_up(name, status, watched)
        samples.append(("p2p_member_up", {"member": name}, up))
        samples.append(("p2p_member_leads", {"member": name}, up and status["leaderId"] == name))
        if up and name in status.get("disks", {}):
            samples.append(
                ("p2p_member_disk_used_percent", {"member": name}, status["disks"][name])
            )
    return samples
