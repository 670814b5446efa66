"""Declares the types of a release.json's main settings. components/host/spec.ts has all keys."""

from __future__ import annotations

from typing import TypedDict


class Launch(TypedDict):
    argv: list[str]
    environment: dict[str, str]
    workingDirectory: str


class File(TypedDict):
    path: str


class Release(TypedDict):
    user: str
    launch: Launch
    files: list[File]
    # Maps the path of each secret file to a keyed hash of its content.
    secrets: dict[str, str]
