"""Shortens the error of a failed job to the part that names its cause."""

from __future__ import annotations

import json

MAX_LENGTH = 200
# A job's whole output may come with its error, and the cause is near the end.
READ_LENGTH = 16_000


def from_exception(text: str) -> str:
    """Returns what follows the last frame of a traceback, or nothing if the text has none."""
    _, found, rest = text[-READ_LENGTH:].rpartition('\n  File "')
    lines = rest.split("\n")[1:] if found else []
    first = next((index for index, line in enumerate(lines) if line[:1].strip()), len(lines))
    return "\n".join(lines[first:])


def both_ends(text: str, length: int) -> str:
    """Drops whole words from the middle."""
    if len(text) <= length:
        return text
    head = text[: length // 3].rsplit(" ", 1)[0]
    tail = text[len(head) + len(" ... ") - length :].split(None, 1)[1:]
    return f"{head} ... {tail[0].rstrip()}" if tail else text[:length]


def shorten(text: str) -> str:
    """Returns the cause, shortened further if JSON escapes (up to 12 bytes each) inflate it."""
    if not text:
        return text
    from agent.system import redaction

    exception = from_exception(text)
    cause = " ".join(redaction.redact(exception).split()) or redaction.redact(text)
    short = both_ends(cause, MAX_LENGTH)
    return short if len(json.dumps(short)) <= 2 * MAX_LENGTH else both_ends(cause, MAX_LENGTH // 4)
