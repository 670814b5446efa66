"""Describes how a release.json starts the daemon. components/host/spec.ts has all of its keys."""

from __future__ import annotations

from typing import TypedDict


class Launch(TypedDict):
    argv: list[str]
    environment: dict[str, str]
    workingDirectory: str


class Release(TypedDict):
    user: str
    launch: Launch
    # This has the keyed digest of each secret file, by its path.
    secrets: dict[str, str]
