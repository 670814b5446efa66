"""How far this host's copies are behind. It imports nothing of the agent, for the exporter."""

from __future__ import annotations

import json
import os
import time

# Importing `typing` would slow every probe down.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# The forwarder's folder.
PATHS = "/opt/ringrift-p2p/paths"
NO_RULES = b'{"rules": []}'
MAX_BYTES = 1 << 20
# The copier writes its status every 15 s at least.
SILENT_SECONDS = 60


def fact(folder: str = PATHS) -> dict[str, Any] | None:
    """None on a host without rules. Times become ages here, so that no two clocks are compared."""
    if not _has_rules(folder):
        return None
    now = time.time()
    try:
        # The file belongs to the daemon's user, and root may be reading it.
        flags = os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW
        with open(os.open(folder + "/state/copies/status.json", flags), "rb") as stream:
            status = json.loads(stream.read(MAX_BYTES))
        rules = [_rule(rule, now) for rule in status["rules"]]
        return {"running": abs(now - status["at"]) < SILENT_SECONDS, "rules": rules}
    except (OSError, ValueError, KeyError, TypeError):
        return {"running": False, "rules": []}


def _has_rules(folder: str) -> bool:
    """The rules stay behind when transfers are turned off."""
    try:
        with open(folder + "/copies.json", "rb") as stream:
            is_empty = stream.read(len(NO_RULES)) == NO_RULES
    except OSError:
        return False
    return not is_empty and os.path.exists(folder + "/transfers.json")


def _rule(rule: dict[str, Any], now: float) -> dict[str, Any]:
    def age(moment: float) -> int:
        return max(0, int(now - moment))

    counts = ("behindFiles", "behindBytes", "copiedFiles", "copiedBytes", "failingSources")
    return {
        "name": rule["name"],
        **{key: int(rule[key]) for key in counts},
        "behindSeconds": 0 if rule["behindSince"] is None else age(rule["behindSince"]),
        "checkedSeconds": None if rule["checkedAt"] is None else age(rule["checkedAt"]),
        "problems": [
            {
                **{key: one[key] for key in ("source", "kind", "error", "persists")},
                "seconds": age(one["since"]),
            }
            for one in rule["problems"]
        ],
    }
