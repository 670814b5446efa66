"""
Keeps a copy of a Mac's record of releases that every user can read. Its sudo usually needs a
password, and `fleet rollback` shows its plan before it asks for that.
"""

from __future__ import annotations

import json

from agent.journal import say
from agent.macos import IS_MAC
from agent.paths import BASE
from agent.release import history, release, versions
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

FILE = BASE + "/releases.json"


def write() -> None:
    if not IS_MAC:
        return
    # An error may quote the daemon's log, which is not public.
    entries = [dict(one, error=None) for one in history.fact()]
    record = {"release": dict(versions.fact(), current=release.current()), "history": entries}
    try:
        files.write(FILE, json.dumps(record).encode(), 0o644)
    except OSError as error:
        say("the public record of releases could not be written:", error)


def add_to(facts: dict[str, Any]) -> None:
    """Completes the facts of a probe without root, unless the copy is missing or out of date."""
    try:
        record = json.loads(files.text_of(FILE))
    except (OSError, ValueError):
        return
    if record["release"]["current"] == release.current():
        facts.update(record, release={**facts["release"], **record["release"]})
