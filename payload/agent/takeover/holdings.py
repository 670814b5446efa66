"""
Inspects a checkout that existed before p2p-fleet. Its git remote is suggested for `p2p:source`, and
its promoted models (the accepted results of training) are compared with those of the leader.
"""

from __future__ import annotations

import os
import re

from agent.git import git_command
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

PROMOTED_FILE_PATTERN = r"canonical_(?!.*(backup|\.tmp\.)).*\.pth"
MAX_MODELS = 64
# Only the end of a model file is hashed. The file is a ZIP archive, which ends with all checksums.
TAIL_BYTES = 64 << 10


def fact(folder: str, user: str) -> dict[str, Any]:
    return {"models": models(folder + "/models"), "origin": origin(folder, user)}


def models(folder: str) -> dict[str, dict[str, Any]]:
    """Maps the file name of each promoted model to its mtime and fingerprint."""
    names = os.listdir(folder) if os.path.isdir(folder) else []
    promoted = sorted(name for name in names if re.fullmatch(PROMOTED_FILE_PATTERN, name))
    found = {}
    # If there are too many files, prefer short names, because checkpoints have longer ones.
    for name in sorted(promoted, key=len)[:MAX_MODELS]:
        try:
            with open(os.open(f"{folder}/{name}", os.O_RDONLY | os.O_NONBLOCK), "rb") as stream:
                info = os.fstat(stream.fileno())
                stream.seek(max(0, info.st_size - TAIL_BYTES))
                digest = files.sha(b"%d " % info.st_size + stream.read(TAIL_BYTES))
        except OSError:
            continue
        found[name] = {"modified": int(info.st_mtime), "fingerprint": digest[:16]}
    return found


def origin(folder: str, user: str) -> str | None:
    """Returns the URL of the remote `origin`, or None if it may contain credentials."""
    if not git_command.top_of(folder):
        return None
    address = (git_command.look(folder, user, "config", "remote.origin.url") or [""])[0]
    has_no_secret = re.fullmatch(r"((ssh://)?[\w.-]+@)?[\w/][\w.:/~+-]*", address)
    return address if has_no_secret else None
