"""
Finds newly added hosts that the leader's running daemon does not know. The daemon reads its
inventory file only at startup, so the installer must restart it before those hosts can get work.
"""

from __future__ import annotations

import re
import time

from node_folder import NodeFolder

from agent import state
from agent.daemon import health
from agent.facts import work
from agent.release import leadership
from agent.system import files


def remember(folder: NodeFolder) -> None:
    """Saves the hosts that the installed inventory lacks. Call it before updating that file."""
    path = folder.inventory_copy()
    text, saved = files.text_of(path) if path else "", state.load().get("newHosts", [])
    yaml_keys = set(re.findall(r"""([\w.-]+)["']?\s*:""", text))
    if text and (added := set(folder.manifest["hosts"]) - yaml_keys):
        state.update(newHosts=sorted(added.union(saved)))


def unknown_to_leader(folder: NodeFolder) -> list[str]:
    """Returns the hosts saved by `remember` or rejected in the daemon's log; [] on a non-leader."""
    endpoint = folder.activate["health"]
    uptime = health.health_fact(endpoint["address"], endpoint["port"])["uptimeSeconds"]
    if not leadership.leads(folder.activate["release"]) or not folder.inventory_copy():
        return []
    refused = work.refused(folder.prepare["aiServicePath"], time.time() - (uptime or 0))
    return sorted({*refused, *state.load().get("newHosts", [])} & set(folder.manifest["hosts"]))


def forget() -> None:
    """Clears the saved hosts, once the installation has succeeded."""
    state.update(newHosts=[])
