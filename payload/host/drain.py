"""Keeps new work away from this node."""

from __future__ import annotations


def fact() -> dict[str, object] | None:
    return None
