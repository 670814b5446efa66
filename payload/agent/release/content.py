"""Declares the types of a release.json's main settings. components/host/spec.ts has all keys."""

from __future__ import annotations

from typing import TypedDict


class Launch(TypedDict):
    argv: list[str]
    environment: dict[str, str]
    workingDirectory: str


class File(TypedDict):
    path: str
    text: str
    digest: str


class Program(TypedDict):
    environment: dict[str, str]


class Service(TypedDict):
    name: str
    service: str
    program: Program
    digest: str


class OptionalParts(TypedDict, total=False):
    # These are the team's services, which run beside the daemon.
    services: list[Service]


class Release(OptionalParts):
    user: str
    launch: Launch
    files: list[File]
    # Maps the path of each secret file to a keyed hash of its content.
    secrets: dict[str, str]
