"""
Sums up the account in the standby's manifest: for each kind of file, how old the copy is and what
it lacks. Probes, pings and the report of a restore all carry this summary.
"""

from __future__ import annotations

import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# components/copies/standbyCopy.ts has the same names.
NAMES = {
    "ratings": "ratings",
    "models": "models",
    "training": "training files",
    "games": "games",
    "other": "other files",
}
SHOWN_PATHS = 3
CLOCK_SLACK_SECONDS = 5


def age_of(moment: float | None) -> int | None:
    """Returns the seconds since a moment; None without one, or if the clock was set back."""
    now = time.time()
    return (
        None if moment is None or moment >= now + CLOCK_SLACK_SECONDS else max(0, int(now - moment))
    )


def summarize(parts: dict[str, Any], has_games: bool) -> list[dict[str, Any]]:
    """Returns an entry for each kind that is copied. A copy made by 0.6.0 has no account."""
    found = []
    for kind in NAMES if "ratings" in parts else ():
        part = parts.get(kind) or {"at": None, "bytes": 0, "missing": {}}
        if (kind == "games" and not has_games) or (kind == "other" and not part["bytes"]):
            continue
        entry = {"kind": kind, "ageSeconds": age_of(part["at"]), "bytes": part["bytes"]}
        if paths := sorted(path for path in part["missing"] if path):
            error = part["missing"][paths[0]]
            entry["missing"] = {"files": len(paths), "paths": paths[:SHOWN_PATHS], "error": error}
        found.append(entry)
    return found


def describe(summary: list[dict[str, Any]]) -> str:
    def state(part: dict[str, Any]) -> str:
        age = "never complete" if part["ageSeconds"] is None else f"{part['ageSeconds']} s old"
        return f"{age} ({part['missing']['files']} behind)" if "missing" in part else age

    return ", ".join(f"{NAMES[part['kind']]} {state(part)}" for part in summary)
