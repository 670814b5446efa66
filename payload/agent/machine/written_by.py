"""
Records which fleet and which version of p2p-fleet last changed this host, and refuses accidental
downgrades. `format` is the schema version of the state that p2p-fleet stores on the host.
"""

from __future__ import annotations

import os

from agent import state
from agent.journal import Failed, Run, say
from agent.paths import CURRENT

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# components/host/agent.ts replaces these placeholders when it bundles the agent.
OWN: dict[str, Any] = {"version": "0", "format": 0}
# These agent commands cannot downgrade the host, so an older version may run them.
OPERATING_PHASES = ("stage", "restart", "rollback", "drain", "pending", "disarm")


def fact() -> dict[str, Any] | None:
    """Returns the version and format that last wrote here, or None if none is recorded."""
    found = state.load().get("writtenBy")
    return found if isinstance(found, dict) and isinstance(found.get("format"), int) else None


def release_of(version: object) -> list[int]:
    """Returns a version's numbers, ignoring any pre-release or build suffix."""
    parts = str(version).partition("-")[0].partition("+")[0].split(".")
    return [int(part) for part in parts if part.isdecimal()]


def is_newer() -> bool:
    """Returns whether a newer version has last changed this host."""
    return release_of((fact() or {}).get("version")) > release_of(OWN["version"])


def refuse_newer(phase: str) -> None:
    found = fact()
    if found and found["format"] > OWN["format"]:
        raise Failed(
            f"this host has format {found['format']}, and p2p-fleet {OWN['version']} knows formats"
            f" up to {OWN['format']}: install p2p-fleet {found.get('version')} or newer"
        )
    if found and is_newer() and phase not in OPERATING_PHASES:
        raise Failed(
            f"this host was last changed by p2p-fleet {found['version']}, and this is"
            f" {OWN['version']}: use that version, or go back with --allow-downgrade"
        )


def record() -> tuple[str, str] | None:
    before = fact() or {}
    try:
        state.update(writtenBy=OWN)
    except OSError as error:
        # Carry on: a full disk must not stop a deployment that may free space.
        say("the version could not be recorded:", error)
        return None
    return before.get("version") or "unknown", OWN["version"]


def admit(run: Run, allows_downgrade: bool = False) -> None:
    """
    Raises Failed if the host has a newer format, or if the command would downgrade it. Otherwise
    records this version before anything changes, in case the command is interrupted.
    """
    if not allows_downgrade:
        refuse_newer(run.phase)
        # Skip `stage`, which only uploads the agent, and never overwrite a newer version's record.
        if run.phase == "stage" or is_newer():
            return
    if fact() == OWN:
        return
    if os.path.lexists(CURRENT):
        run.step("p2p-fleet version", record)
    else:
        record()


def fleet_id() -> str | None:
    found = state.load().get("fleetId")
    return found if isinstance(found, str) else None


def stack() -> str | None:
    found = state.load().get("stack")
    return found if isinstance(found, str) else None


def claim(run: Run, spec: dict[str, Any]) -> None:
    """Records the fleet's ID and its stack before anything is installed, so others keep away."""

    def write(key: str, before: str | None) -> tuple[str, str]:
        state.update(**{key: spec.get(key)})
        return before or "none", spec.get(key) or "none"

    for key, step, before in (("fleetId", "fleet ID", fleet_id()), ("stack", "stack", stack())):
        if before != spec.get(key):
            run.step(step, write, key, before)
