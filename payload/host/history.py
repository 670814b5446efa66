"""The record of releases on this host."""

from __future__ import annotations


def fact() -> list[dict[str, object]]:
    return []
