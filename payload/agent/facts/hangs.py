"""Reads the watchdog's record of the hung daemons that it has restarted."""

from __future__ import annotations

import json
import os

from agent.paths import BASE

RECORD = BASE + "/watchdog/restarts.json"
MAX_BYTES = 1 << 13


def fact() -> dict[str, object] | None:
    # The daemon's user owns the folder, so root follows no link and waits for no pipe.
    try:
        with open(os.open(RECORD, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as stream:
            record = json.loads(stream.read(MAX_BYTES))
        # NaN would make all facts invalid JSON.
        json.dumps(record, allow_nan=False)
        return {"restarts": record["restarts"]}
    except (KeyError, OSError, RecursionError, TypeError, ValueError):
        return None
