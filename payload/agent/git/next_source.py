"""Stages a fetched commit's files below NEXT_SOURCE, while the checkout stays unchanged."""

from __future__ import annotations

import os

from agent.git import git
from agent.paths import CACHE, NEXT_SOURCE
from agent.system import as_user, files

INDEX = NEXT_SOURCE + "/index"
READY = NEXT_SOURCE + "/ready"
ORIGIN = NEXT_SOURCE + "/origin"


def discard() -> None:
    files.remove_tree(NEXT_SOURCE)


def mark_ready(commit: str) -> None:
    """Marks a commit as ready to deploy. The mark is deleted when the deployment begins."""
    if os.path.isdir(NEXT_SOURCE):
        files.write(READY, commit.encode())


def is_ready(commit: str) -> bool:
    return bool(files.text_of(READY) == commit)


def may_leave(commit: str) -> bool:
    """Tells whether `commit` was HEAD at staging time, when unpushed commits were ruled out."""
    return bool(files.text_of(ORIGIN) == commit)


def export(repository: git.Repository, old: str, new: str, is_whole: bool) -> None:
    """
    Writes the changed files, so that filters such as LFS download before the daemon is stopped.
    With `is_whole`, all other files are symlinked too, even untracked ones, as pip may need them.
    """
    # The import is deferred, because status queries load this module but never stage files.
    from agent.git import checkout, differences

    discard()
    target = NEXT_SOURCE + repository.path
    files.make_dirs(CACHE)
    files.make_dirs(target, repository.owner)
    files.write(ORIGIN, old.encode())
    changes = differences.changes(repository, old, new)
    repository.must("read-tree", new, index=INDEX)
    checkout.export(repository, changes, target + "/", INDEX)
    if is_whole:
        link_unchanged(repository, new, {one.path for one in changes})


def link_unchanged(repository: git.Repository, commit: str, changed: set[str]) -> None:
    """Symlinks the unchanged files. Folders are created, so `..` stays inside the staged tree."""
    target = NEXT_SOURCE + repository.path
    entries = repository.must("ls-tree", "-r", "-d", "-z", commit).split("\0")
    folders = ["", *(one.partition("\t")[2] for one in entries if one.startswith("04"))]
    for folder in folders:
        os.makedirs(f"{target}/{folder}", exist_ok=True)
    # The checkout's owner needs write access, because pip builds packages in these folders.
    as_user.give(target, repository.owner)
    for folder in folders:
        if not os.path.isdir(f"{repository.path}/{folder}"):
            continue
        for name in os.listdir(f"{repository.path}/{folder}"):
            path = os.path.join(folder, name)
            if path in changed or os.path.lexists(f"{target}/{path}"):
                continue
            real = f"{repository.path}/{path}"
            os.symlink(os.readlink(real) if os.path.islink(real) else real, f"{target}/{path}")
