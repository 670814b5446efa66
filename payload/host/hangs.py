"""What the watchdog has recorded."""

from __future__ import annotations


def fact() -> dict[str, object] | None:
    return None
