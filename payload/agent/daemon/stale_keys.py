"""
Finds stale keys: settings in the inventory (the YAML list of hosts) that were edited after the
daemon started, and so need a restart. Only keys that the daemon reads once, at startup, are
tracked, such as `hosts.gpu-1.selfplay_enabled`. Each edit is logged with the values that it
replaced, so undoing the edits made since startup gives the values that the daemon still uses.
"""

from __future__ import annotations

import json
import time

from agent.paths import STATE
from agent.system import files

# The log holds the current `values` by key, and `edits`, a list of (time, replaced values).
FILE = STATE + "/inventory-edits.json"
MAX_EDITS = 100
# A process's start time is accurate to a second, and the daemon reads its files a little later.
START_SLACK_SECONDS = 1.5


def was_read(written: float, started: float) -> bool:
    return written <= started + START_SLACK_SECONDS


def load() -> tuple[dict[str, str], list[tuple[float, dict[str, str]]]]:
    try:
        record = json.loads(files.text_of(FILE))
        return dict(record["values"]), [(float(when), dict(old)) for when, old in record["edits"]]
    except (OSError, ValueError, KeyError, TypeError):
        return {}, []


def differences(old: dict[str, str], new: dict[str, str]) -> dict[str, str]:
    """Returns the old values of changed keys. Added and removed hosts do not count."""
    return {key: value for key, value in old.items() if new.get(key, value) != value}


def record(values: dict[str, str]) -> None:
    """Records the values of the inventory that has just been written for the daemon."""
    before, edits = load()
    if values == before:
        return
    if old := differences(before, values):
        edits.append((time.time(), old))
    files.write(FILE, json.dumps({"values": values, "edits": edits[-MAX_EDITS:]}).encode(), 0o600)


def since(started: float, wanted: dict[str, str] | None = None) -> list[str]:
    """
    Returns the stale keys of a daemon that started at the time `started`. The daemon's values are
    compared with `wanted` if that is given, and otherwise with the inventory on disk.
    """
    values, edits = load()
    running = dict(values)
    for edited_at, old in reversed(edits):
        if not was_read(edited_at, started):
            running.update(old)
    return sorted(differences(running, wanted or values))


def fact(started: float | None, wanted: dict[str, str] | None) -> dict[str, list[str]] | None:
    """
    Reports which keys are stale now, and which will be once the `prepare` command has written the
    `wanted` values. Returns None if the daemon is not running or no values have been recorded.
    """
    if not started or not load()[0]:
        return None
    return {"now": since(started), "afterPrepare": since(started, wanted)}
