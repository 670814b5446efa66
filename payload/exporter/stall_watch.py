"""Exports the long stalls that the observer has recorded."""

from __future__ import annotations

import time
from typing import Any

from agent.facts import observed
from agent.observer.observer_stalls import place_of

RECENT_SECONDS = 900
NO_PLACE, FULL_POOL = "no place was seen", "its thread pool was full: "


def look() -> list[tuple[str, dict[str, str], Any]]:
    """Returns samples for each program's latest long stall. A frozen machine is not its fault."""
    samples: list[tuple[str, dict[str, str], Any]] = []
    for program in ("daemon", "loop"):
        long = [one for one in observed.stalls_of(program) if "long" in one]
        long = [one for one in long if one["cause"] != "frozen"]
        last = max(long, key=lambda one: one["long"], default=None)
        if last and time.time() - last["long"][0] < RECENT_SECONDS:
            cause, function, file, call = place_of(last)
            what = " in ".join(part for part in (function, file) if part) or NO_PLACE
            what = (FULL_POOL if cause == "pool" else "") + what + (call and f", calling {call}")
            samples.append(("p2p_long_stall_seconds", {"program": program}, int(last["long"][1])))
            samples.append(("p2p_long_stall_info", {"program": program, "what": what[:120]}, 1))
    return samples
