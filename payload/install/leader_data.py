"""
Fetches the old leader's data before this node starts to lead. For the hosts that it manages, a run
does this in components/features/copies/.
Example: the lead moves from hub-1 to this Mac, whose disk has no room for the games. The installer
ends before it restarts the daemon, and hub-1 keeps leading.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import json

from node_folder import InstallError, NodeFolder

from agent.copies.copy_status import COPIER_FOLDER
from agent.paths import PYTHON
from agent.release import leadership
from agent.system import shell

# The copier ends a copy that stalls; this only has to outlast 100 GB on a slow line.
FETCH_SECONDS = 86_400


def has_predecessor(folder: NodeFolder) -> bool:
    """Tells whether this node is to lead after another one, in a fleet with transfers."""
    path = COPIER_FOLDER + "/copies.json"
    rules = [json.loads(one["text"]) for one in folder.prepare["files"] if one["path"] == path]
    has_former = any(one.get("standby", {}).get("former") for one in rules)
    return has_former and leadership.leads(folder.activate["release"])


def obstacle(user: str) -> str | None:
    """Runs the copier as the daemon's user, and returns what holds the move."""
    argv = [PYTHON, "-IB", COPIER_FOLDER + "/copier.py", "prefetch"]
    code, output = shell.run(argv, timeout=FETCH_SECONDS, user=user, quiet=True)
    try:
        found: str | None = json.loads(output.splitlines()[-1])["obstacle"]
    except (IndexError, ValueError, KeyError, TypeError):
        return f"the copier ended with {code}: {shell.last_words(output)}"
    return found


def fetch(folder: NodeFolder, leaves_data: bool) -> list[str]:
    """Returns notes for the operator. Raises InstallError if the old leader has to go on."""
    why = obstacle(folder.activate["release"]["user"]) if has_predecessor(folder) else None
    if why is None:
        return []
    if leaves_data:
        return [f"{folder.node} takes over with the data that has arrived: {why}"]
    raise InstallError(
        f"the leader's data could not be copied to {folder.node}: {why}\n"
        "The old leader keeps leading. Remove the cause and install again,"
        " or add --leave-data to go ahead with what has arrived."
    )
