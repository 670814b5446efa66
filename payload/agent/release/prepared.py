"""Records which commit and venv the `prepare` phase has left ready for `activate`."""

from __future__ import annotations

from agent import state
from agent.paths import NEXT_VENV, VENV_RECORD
from agent.source import next_source
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def digest_of(spec: dict[str, Any]) -> str:
    """Identifies the code of a spec, like `codeDigest` in components/host/facts/prepared.ts."""
    return str(files.digest_of([(spec["source"] or {}).get("commit"), spec["python"]]))


def staged() -> list[str]:
    """Identifies the commit and the venv that `activate` would switch to. Either may be empty."""
    venv = files.read(NEXT_VENV + VENV_RECORD)
    return [files.text_of(next_source.READY), files.sha(venv) if venv else ""]


def record(digest: str | None) -> None:
    """Saves the digest of a `prepare` that has succeeded, or None after one that has failed."""
    value = [digest, *staged()] if digest and any(staged()) else None
    if value != state.load().get("prepared"):
        state.update(prepared=value)


def fact() -> dict[str, object] | None:
    digest, *parts = state.load().get("prepared") or [None]
    if parts != staged():
        return None
    return {"digest": digest, "hasCommit": bool(parts[0]), "hasVenv": bool(parts[1])}
