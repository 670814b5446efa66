"""
A Mac or a self-managed node is installed from a folder that a run has made (see payload/install/).
This records that folder's digest. The forwarder reports it, so runs know whether the node is
current.
Example: A Mac rolls back, and keeps the forwarder of its last folder. It reports only the digits
of that folder's fleet part, so that a run knows that it lacks nothing but the release.
Rules: components/features/selfManaged/README.md
"""

from __future__ import annotations

import os

from agent import state
from agent.paths import BASE
from agent.release import release
from agent.system import files

DIGEST_FILE = BASE + "/paths/folder"
# The digest begins with these digits for all but the code, the packages and the settings.
FLEET_DIGITS = 8


def report(digest: str) -> None:
    if os.path.isdir(os.path.dirname(DIGEST_FILE)):
        files.write(DIGEST_FILE, f"{digest}\n".encode(), 0o644)


def has_fleet_part(digest: str) -> bool:
    return bool(files.text_of(DIGEST_FILE)[:FLEET_DIGITS] == digest[:FLEET_DIGITS])


def report_fleet_part(digest: str) -> None:
    report(digest[:FLEET_DIGITS].ljust(len(digest), "0"))


def record(digest: str) -> None:
    """Records a complete installation."""
    entry = {"digest": digest, "release": release.current()}
    older = [one for one in state.load().get("folders", []) if one["release"] != entry["release"]]
    state.update(folders=[entry, *older][:2])
    report(digest)


def follow_rollback() -> None:
    """Reports the previous folder if the rollback has restored all of it, and else a part."""
    if not os.path.exists(DIGEST_FILE):
        return
    report_fleet_part(files.text_of(DIGEST_FILE).strip())
    for one in state.load().get("folders", [])[1:]:
        if one["release"] == release.current() and has_fleet_part(one["digest"]):
            state.update(folders=[one])
            report(one["digest"])
