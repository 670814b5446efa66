"""Reports which nodes this host regards as fleet members, if that list is about to change."""

from __future__ import annotations

import json
import re

from agent import state
from agent.paths import BASE
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

NODES = BASE + "/paths/nodes.json"


def fact(request: dict[str, Any], alive: list[str]) -> list[str]:
    """
    Returns the node names in nodes.json. A host without nodes.json uses its copy of the inventory
    instead, and returns the `alive` peers that appear there. Returns [] if the file is unreadable,
    or if the deployment described by `request` would not change it. A rollback always gets the
    names in nodes.json, which show the hosts that have left since the last run.
    """
    # `placed` and `wanted` map paths to the digests of the installed and the desired content.
    placed = state.load()["placed"]
    wanted = {one["path"]: one["digest"] for one in request["files"] if one["path"] in placed}
    inventory = f"{request['aiServicePath']}/config/distributed_hosts.yaml"
    is_rollback = request.get("wayBack")
    path = NODES if NODES in wanted or is_rollback else inventory
    if not is_rollback and (path not in wanted or placed[path] == wanted[path]):
        return []
    try:
        text = files.text_of(path)
        if path == NODES:
            return sorted(json.loads(text)["nodes"])
    except (KeyError, OSError, TypeError, ValueError):
        return []
    keys = re.findall(r"""(?<![\w.-])([\w.-]+)["']? *:""", re.sub(r"(?<!\S)#.*", "", text))
    return sorted(set(keys) & set(alive))
