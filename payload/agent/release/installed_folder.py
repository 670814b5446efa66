"""
A Mac or a self-managed node is installed from a folder that a run has made (see payload/install/).
This records that folder's digest. The forwarder reports it, so runs know whether the node is
current.
Example: A Mac rolls back to a release that came with another forwarder. It now matches neither
folder, and reports none, so that a run asks for a new installation.
Rules: components/features/selfManaged/README.md
"""

from __future__ import annotations

import os

from agent import state
from agent.paths import BASE
from agent.release import release
from agent.system import files

DIGEST_FILE = BASE + "/paths/folder"


def report(digest: str) -> None:
    if os.path.isdir(os.path.dirname(DIGEST_FILE)):
        files.write(DIGEST_FILE, f"{digest}\n".encode(), 0o644)


def record(digest: str, rest: str) -> None:
    """Records an installation. `rest` is a digest of all that a rollback would leave in place."""
    entry = {"digest": digest, "release": release.current(), "rest": rest}
    older = [one for one in state.load().get("folders", []) if one["release"] != entry["release"]]
    state.update(folders=[entry, *older][:2])
    report(digest)


def follow_rollback() -> None:
    """Reports the previous folder if the rollback has restored all of it, and else none."""
    was_complete, folders = os.path.exists(DIGEST_FILE), state.load().get("folders", [])
    files.remove_tree(DIGEST_FILE)
    for one in folders[1:] if was_complete else ():
        if (one["release"], one["rest"]) == (release.current(), folders[0]["rest"]):
            state.update(folders=[one])
            report(one["digest"])
