"""
Records the latest attempts to switch this host to another release, the newest first, for `fleet
status --history`.
Example: B is deferred in three runs, and then installed. That makes two entries.
Rules: payload/agent/release/README.md
"""

from __future__ import annotations

import json

from agent.journal import clipped_middle, now, say
from agent.machine import written_by
from agent.paths import STATE
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping

FILE = STATE + "/history.json"
# The history is kept short, because every status query returns all of it.
MAX_ENTRIES = 10
MAX_MOVES = 4  # At most this many entries may be moves of the leader role between hosts.


def fact() -> list[dict[str, Any]]:
    try:
        entries = json.loads(files.text_of(FILE))
    except (OSError, ValueError):
        return []
    return entries[:MAX_ENTRIES] if isinstance(entries, list) else []


def is_release(entry: Mapping[str, object]) -> bool:
    """Tells whether an entry has given the daemon other code or settings."""
    return entry.get("outcome") == "ok" and not (entry.get("leadershipOnly") or "sameAs" in entry)


def add(switch: dict[str, Any], outcome: str, error: str | None = None) -> None:
    """Records a switch's outcome. A switch that is deferred repeatedly gets only one entry."""
    entry = {
        "digest": switch["target"]["digest"],
        "commit": switch["target"]["commit"],
        "action": switch["action"],
        "outcome": outcome,
    }
    entries = fact()
    if outcome == "deferred" and entries and entry.items() <= entries[0].items():
        return
    entry.update(at=now(), operator=switch["operator"], run=switch["run"])
    entry.update(version=written_by.OWN["version"], error=error and clipped_middle(error, 160))
    entry.update({key: switch[key] for key in ("began", "sameAs") if key in switch})
    if switch.get("leadershipOnly"):
        entry.update(leadershipOnly=True)
        # Limit the leader changes, so that they do not evict the release that a rollback needs.
        moves = [one for one in entries if one.get("leadershipOnly")]
        entries = [one for one in entries if not any(one is old for old in moves[MAX_MOVES - 1 :])]
    entries.insert(0, entry)
    # Keep the running release's entry, however many failed attempts follow it. Without it, new
    # errors in the daemon's log could not be attributed to that release.
    if not any(map(is_release, entries[:MAX_ENTRIES])) and is_release(entries[-1]):
        del entries[-2]
    try:
        files.write(FILE, json.dumps(entries[:MAX_ENTRIES]).encode(), 0o600)
    except OSError as failure:
        say("the release could not be recorded:", failure)
