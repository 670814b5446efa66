"""Reports when a pass of `fleet repair` that could have acted last left its note on this host."""

from __future__ import annotations

import os
import time

from agent.paths import BASE

# components/repair/notes.ts writes it.
NOTE = BASE + "/repair/pass.json"


def look() -> list[tuple[str, dict[str, str], float]]:
    """
    Returns the note's age by the file's time, so that the clock of the pass's machine does not
    matter.
    """
    try:
        return [("p2p_repair_age_seconds", {}, round(time.time() - os.stat(NOTE).st_mtime))]
    except FileNotFoundError:
        return []
