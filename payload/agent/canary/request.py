"""Types the input for testing a new release on the canary host. See components/host/spec.ts."""

from __future__ import annotations

from typing import TypedDict


class Health(TypedDict):
    address: str
    port: int
    deadlineSeconds: int


class Leader(TypedDict):
    node: str
    address: str
    port: int


class Earlier(TypedDict):
    # These checks have failed in earlier trials of the same code.
    checks: list[str]


class Checks(TypedDict, total=False):
    extraSeconds: int
    command: list[str]
    commandSeconds: int
    leader: Leader


class Request(TypedDict, total=False):
    node: str
    health: Health
    soakSeconds: int
    checks: Checks
    trial: Earlier
    mustShowWork: bool
