"""
Tracks which release introduced each error in the daemon's log. A release is identified by its
timestamp in the host's history. Only signatures (hashes of errors) are stored, never log lines.
"""

from __future__ import annotations

import json
from typing import TypedDict

from agent.journal import say
from agent.logs import output, python_errors
from agent.paths import STATE
from agent.release import history, switch_journal
from agent.system import causes, files, redaction

FILE = STATE + "/log-errors.json"
MAX_KNOWN = 500
# An error that this many releases in a row have not logged is new if it returns.
FORGET_AFTER = 10
# The quoted log lines must fit into the agent's JSON result, which is limited to 2 KB.
MAX_QUOTES = 3
QUOTE_LENGTH = 220
CONTEXT_LENGTH = 100
# The daemon logs this error at every start except its first, so it is never blamed on a release.
FROM_SECOND_START = "'P2POrchestrator' object has no attribute 'health_metrics_manager'"


class Sighting(TypedDict):
    # The release that introduced the error, or None if the error predates the known releases.
    broughtBy: str | None
    seenIn: str | None
    # The number of releases since `seenIn`. The history is too short to count them.
    missedBy: int


class Record(TypedDict):
    # The first recorded release. Its errors never count as new, as there is nothing to compare.
    first: str | None
    # The last recorded release. A failed deployment records the same one again.
    last: str | None
    errors: dict[str, Sighting]


def load() -> Record | None:
    try:
        stored = json.loads(files.text_of(FILE))
        errors = {
            key: Sighting(
                broughtBy=one["broughtBy"], seenIn=one["seenIn"], missedBy=one.get("missedBy", 0)
            )
            for key, one in stored["errors"].items()
        }
        return {"first": stored["first"], "last": stored.get("last"), "errors": errors}
    except (OSError, ValueError, KeyError, TypeError, AttributeError):
        return None


def releases() -> list[str]:
    """Returns the releases that have run here, the newest first."""
    return [one["at"] for one in history.fact() if history.is_release(one)]


def updated(record: Record | None, signatures: list[str], known: list[str]) -> Record:
    """Returns `record` plus the current release's errors. `known` lists releases, newest first."""
    current = known[0] if known else None
    if record is None:
        record = {"first": current, "last": current, "errors": {}}
        signatures = [python_errors.signature_of(FROM_SECOND_START), *signatures]
    errors: dict[str, Sighting] = {}
    blamed = None if current == record["first"] else current
    new = Sighting(broughtBy=blamed, seenIn=current, missedBy=0)
    for signature in [*signatures, *record["errors"]]:
        last = record["errors"].get(signature, new)
        origin = last["broughtBy"] if last["broughtBy"] in known else None
        seen = current if signature in signatures else last["seenIn"]
        counted = max(len(known), last["missedBy"] + (current != record["last"]))
        missed = 0 if seen == current else known.index(seen) if seen in known else counted
        # Forget an error that a known release introduced once it disappears, so that it is reported
        # again if it returns. Keep errors of unknown origin for longer, as they may just be rare.
        if missed < (FORGET_AFTER if origin is None else 1) and len(errors) < MAX_KNOWN:
            errors[signature] = {"broughtBy": origin, "seenIn": seen, "missedBy": missed}
    return {"first": record["first"], "last": current, "errors": errors}


def read(manager: str, started: float | None) -> dict[str, python_errors.Error] | None:
    """Returns the errors of the running daemon, or None if its output cannot be read."""
    try:
        parts = output.read(manager, started) if started else []
    except OSError:
        return None
    return python_errors.find(parts) if parts else None


def remember(manager: str, started: float | None) -> None:
    """Records the errors of the daemon that is about to be replaced, on a best-effort basis."""
    errors = read(manager, started)
    if errors is None:
        return
    record = updated(load(), list(errors)[:MAX_KNOWN], releases())
    try:
        files.write(FILE, json.dumps(record).encode(), 0o600)
    except OSError as error:
        say("the log's errors could not be recorded:", error)


def quote(error: python_errors.Error) -> dict[str, object]:
    # Redact before truncating, because a truncated secret would not be recognized.
    line = " ".join(causes.lines_of(redaction.redact(error.line)))
    start = max(0, line.find(error.words) - CONTEXT_LENGTH) if len(line) > QUOTE_LENGTH else 0
    end = start + QUOTE_LENGTH
    text = "... " * (start > 0) + line[start:end] + " ..." * (end < len(line))
    return {"text": text, "count": error.times}


def of_trial(manager: str, started: float | None) -> list[dict[str, object]]:
    """Quotes the most frequent new errors of a release that is still being tested."""
    record = load()
    if record is None:
        return []
    found = read(manager, started) or {}
    errors = [error for key, error in found.items() if key not in record["errors"]]
    return [quote(one) for one in sorted(errors, key=lambda one: -one.times)[:MAX_QUOTES]]


def fact(manager: str, started: float | None) -> list[dict[str, object]]:
    """Quotes the errors that recent releases introduced, starting with the newest release."""
    record = load()
    if record is None or switch_journal.load() is not None:
        return []
    found = read(manager, started) or {}
    sightings = updated(record, list(found)[:MAX_KNOWN], releases())["errors"]
    new = [
        (origin, found[key])
        for key, one in sightings.items()
        if key in found and (origin := one["broughtBy"])
    ]
    new.sort(key=lambda one: (one[0], one[1].times), reverse=True)
    return [dict(quote(error), since=origin) for origin, error in new[:MAX_QUOTES]]
