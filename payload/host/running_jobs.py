"""The jobs that run on this host."""

from __future__ import annotations


def fact(pid: int | None) -> list[dict[str, object]]:
    return []
