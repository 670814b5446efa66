"""
Builds the installer's warnings about two programs that can rent cloud machines at the user's cost:
the daemon, and any training loop (master_loop.py) that the user runs outside p2p-fleet.
"""

from __future__ import annotations

from typing import Any

from agent.release import provider_access
from agent.takeover import old_loops


def notes(release: dict[str, Any], user_loops: list[old_loops.Program]) -> list[str]:
    """Returns a warning for each training loop, and one if the daemon can use a cloud API key."""
    messages = [
        f"the training loop of {loop['kind']} {loop['id']} rents and destroys machines with any"
        " provider's command or key that it finds: only a loop in p2p:services runs without them."
        " With the hosts' logins, it also kills daemons that call themselves unhealthy"
        for loop in user_loops
    ]
    launch = release["launch"]
    has_provider_access = not provider_access.withholds(release)
    if has_provider_access and provider_access.has_renting_key(launch["workingDirectory"]):
        messages.append("this daemon can rent machines, because .env.local has LAMBDA_API_KEY")
    return messages


def find(release: dict[str, Any]) -> list[str]:
    """Returns this host's warnings. `release` has the daemon's folder and environment."""
    loops = [one for one in old_loops.find() if one["role"] == "loop"]
    return [f"{note} (docs/reference/daemon.md)" for note in notes(release, loops)]
