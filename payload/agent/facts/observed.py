"""Reads the observer's records (agent/observer/). This needs no root."""

from __future__ import annotations

import contextlib
import os
import time

from agent.observer.observer_files import is_on, read_record
from agent.observer.observer_memory import with_outcomes
from agent.observer.observer_stalls import HOURS, LONG_SECONDS, with_stall
from agent.paths import OBSERVER

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping

    from agent.observer.observer_memory import Shortage

# The daemon's user writes the records, so they may have any shape.
DAMAGE = (ArithmeticError, AttributeError, LookupError, TypeError, ValueError)


def is_running(record: Mapping[str, Any]) -> bool:
    try:
        os.kill(record["pid"], 0)
    except PermissionError:
        pass
    except (OSError, *DAMAGE):
        return False
    return True


def stalls_of(program: str) -> list[Mapping[str, Any]]:
    """Lists where a program's loop or thread pool has stalled in the last 24 hours."""
    return [*stalls_in(f"{program}.json", program), *stalls_in(f"{program}-pool.json", program)]


def stalls_in(file: str, program: str) -> list[Mapping[str, Any]]:
    record, now = read_record(f"{OBSERVER}/{file}"), time.time()
    found: list[Mapping[str, Any]] = []
    with contextlib.suppress(*DAMAGE):
        places, current = record["places"], record["current"]
        if current:
            places = with_stall(places, current, not is_running(record))
            # On a full disk, the end of the stall may not have been saved.
            places[0]["lasts"] = is_running(record) and now - current["at"] < LONG_SECONDS
        for place in places:
            hours = [one for one in place.pop("hours") if one[0] >= now // 3600 - HOURS]
            if now - place["at"] < HOURS * 3600:
                count, longest = sum(one[1] for one in hours), max(one[2] for one in hours)
                found.append(dict(place, program=program, count=count, longestSeconds=longest))
    return found


def shortages() -> list[Shortage]:
    record = read_record(OBSERVER + "/memory.json")
    with contextlib.suppress(*DAMAGE):
        return with_outcomes(record["shortages"], not is_running(record))
    return []


def fact() -> dict[str, object] | None:
    if not is_on(OBSERVER):
        return None
    return {
        "isActive": is_running(read_record(OBSERVER + "/daemon.json")),
        "stalls": stalls_of("daemon") + stalls_of("loop"),
        "shortages": shortages(),
    }
