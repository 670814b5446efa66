"""
Hours may pass between the phases `prepare` and `activate` on a busy host. This records which commit
and venv `prepare` has left ready, so that later runs can tell whether they are still there.
Example: w1 prepares B and trains on. A repair pass finds B prepared, and does not repeat that.
Rules: payload/agent/release/README.md
"""

from __future__ import annotations

from agent import state
from agent.git import next_source
from agent.paths import NEXT_VENV, VENV_RECORD
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def digest_of(spec: dict[str, Any]) -> str:
    """Identifies the code of a spec, like `codeDigest` in components/host/facts/prepared.ts."""
    return str(files.digest_of([(spec["source"] or {}).get("commit"), spec["python"]]))


def commit_and_venv() -> list[str]:
    """Identifies the commit and the venv that `activate` would switch to. Either may be empty."""
    venv = files.read(NEXT_VENV + VENV_RECORD)
    return [files.text_of(next_source.READY), files.sha(venv) if venv else ""]


def record(digest: str | None) -> None:
    """Saves the digest of a `prepare` that has succeeded, or None after one that has failed."""
    value = [digest, *commit_and_venv()] if digest and any(commit_and_venv()) else None
    if value != state.load().get("prepared"):
        state.update(prepared=value)


def fact() -> dict[str, object] | None:
    """Describes what is prepared, unless the commit or the venv has changed since its record."""
    digest, *recorded = state.load().get("prepared") or [None]
    if recorded != commit_and_venv():
        return None
    return {"digest": digest, "hasCommit": bool(recorded[0]), "hasVenv": bool(recorded[1])}
