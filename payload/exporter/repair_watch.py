"""Exports how long ago `fleet repair` last ran and was able to act."""

from __future__ import annotations

import os
import time

from agent.paths import BASE

# `fleet repair` writes this file on the host (components/features/repair/records.ts).
NOTE = BASE + "/repair/pass.json"


def look() -> list[tuple[str, dict[str, str], float]]:
    """Returns the file's age by its mtime, so that no other machine's clock matters."""
    try:
        return [("p2p_repair_age_seconds", {}, round(time.time() - os.stat(NOTE).st_mtime))]
    except FileNotFoundError:
        return []
