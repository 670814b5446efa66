"""
Managed by p2p-fleet: the observer, which records where an event loop stalls, and what uses the
memory when it runs short. This first part has its switch and its records.
"""

from __future__ import annotations

import json
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping

MAX_RECORD_BYTES = 1 << 18


def read_text(path: str) -> str:
    """Returns the start of a file, or nothing. Root calls this too, so links are refused."""
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as stream:
            return (stream.read(MAX_RECORD_BYTES) or b"").decode("utf-8", "replace")
    except OSError:
        return ""


def is_on(folder: str) -> bool:
    """Reads the switch, which components/features/machine/observer/feature.ts writes."""
    return "on" in read_text(folder + "/switch").splitlines()


def read_record(path: str) -> Mapping[str, Any]:
    """Returns a record, whose values may have any shape. One that is no JSON counts as empty."""
    try:
        record = json.loads(read_text(path))
        # NaN would make the agent's whole report invalid JSON.
        json.dumps(record, allow_nan=False)
    except (RecursionError, ValueError):
        return {}
    return record if isinstance(record, dict) else {}


def write_record(path: str, record: dict[str, object]) -> None:
    """Replaces a record in one step, so that a kill leaves the old one or the new one."""
    with open(path + ".new", "w") as stream:
        stream.write(json.dumps(record))
    os.replace(path + ".new", path)
