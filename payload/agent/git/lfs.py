"""Finds the files of Git LFS that a host without git-lfs checks out as pointers."""

from __future__ import annotations

import os

from agent.git import differences, git
from agent.machine import inspection

ATTRIBUTES = ".gitattributes"
POINTER = r"^version https://git-lfs\.github\.com/spec/v1$"


def pointers(repository: git.Repository, old: str | None, new: str) -> list[str]:
    """Returns the paths at which a move to the new commit writes a pointer instead of content."""
    written = {one.path for one in differences.changes(repository, old, new) if one.is_written}
    if not may_use_lfs(repository.path, written):
        return []
    if repository.run("config", "--get-regexp", r"^filter\.lfs\.(smudge|process)$")[0] == 0:
        return []
    code, output = repository.run("grep", "--no-color", "-EIlz", POINTER, new, "--")
    return [] if code else sorted(written & {one.partition(":")[2] for one in output.split("\0")})


def may_use_lfs(top: str, written: set[str]) -> bool:
    """Rules LFS out without running git, so that other repositories pay nothing for the search."""
    if any(os.path.basename(path) == ATTRIBUTES for path in written):
        return True
    folders = {"", *(folder for path in written for folder in differences.folders_above(path))}
    texts = (inspection.quiet_read(os.path.join(top, folder, ATTRIBUTES)) for folder in folders)
    return any(text and b"filter=lfs" in text for text in texts)
