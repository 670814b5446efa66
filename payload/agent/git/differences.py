"""Compares two commits with each other and with the work tree, without changing anything."""

from __future__ import annotations

import functools
import hashlib
import os

from agent.git import git
from agent.system import contents

# git uses these modes for a missing file, an executable, a symlink and a submodule.
ABSENT, PROGRAM, LINK, SUBMODULE = "000000", "100755", "120000", "160000"


class Change:
    """Describes one changed path, parsed from git's raw diff format."""

    def __init__(self, header: str, path: str) -> None:
        self.old_mode, self.new_mode, self.old_blob, self.new_blob, self.status = header[1:].split()
        self.path = path
        self.is_written = self.new_mode not in (ABSENT, SUBMODULE)


def parse(output: str) -> list[Change]:
    parts = output.split("\0")
    return [Change(header, path) for header, path in zip(parts[::2], parts[1::2])]


def hasher(kind: str, size: int, sample_id: str) -> hashlib._Hash:
    """Starts a git object hash. The length of `sample_id` selects SHA-1 or SHA-256."""
    return hashlib.new("sha1" if len(sample_id) == 40 else "sha256", f"{kind} {size}\0".encode())


def tree_of(commit: str | None, sample_id: str) -> str:
    """Returns the commit, or the ID of git's empty tree if there is no commit."""
    return commit or hasher("tree", 0, sample_id).hexdigest()


@functools.lru_cache(maxsize=4)
def diff_trees(path: str, owner: str, old: str, new: str) -> list[Change]:
    args = ("diff-tree", "-r", "-z", "--no-renames", "--ignore-submodules=none", old, new)
    return parse(git.Repository(path, owner).must(*args))


def changes(repository: git.Repository, old: str | None, new: str) -> list[Change]:
    return diff_trees(repository.path, repository.owner, tree_of(old, new), new)


def managed(repository: git.Repository) -> set[str]:
    """Returns the files that p2p-fleet writes into the checkout, such as the inventory."""
    top = repository.path + "/"
    return {path[len(top) :] for path in contents.ours() if path.startswith(top)}


def of_files(repository: git.Repository, found: list[Change]) -> list[Change]:
    """Filters out the changes to submodules and to the files that p2p-fleet writes itself."""
    ours = managed(repository)
    return [
        change
        for change in found
        if change.path not in ours and {change.old_mode, change.new_mode} - {ABSENT, SUBMODULE}
    ]


def is_folder(path: str) -> bool:
    return os.path.isdir(path) and not os.path.islink(path)


def folders_above(path: str) -> list[str]:
    names = path.split("/")
    return ["/".join(names[:depth]) for depth in range(1, len(names))]


def is_below_link(top: str, path: str) -> bool:
    return any(os.path.islink(f"{top}/{parent}") for parent in folders_above(path))


def blocking_file(top: str, path: str, changed: set[str]) -> str | None:
    """Returns a file that sits where `path` needs a folder. Symlinks to folders are allowed."""
    for parent in folders_above(path):
        full_path = f"{top}/{parent}"
        if not (is_folder(full_path) if parent in changed else os.path.isdir(full_path)):
            return parent if os.path.lexists(full_path) else None
    return None


def files_below(top: str, path: str) -> set[str]:
    if not is_folder(f"{top}/{path}"):
        return {path}
    names = os.listdir(f"{top}/{path}")
    return {one for name in names for one in files_below(top, f"{path}/{name}")}


def unfiltered_blob(full_path: str, sample_id: str) -> str:
    """Returns a file's blob ID without applying git's filters, or "" if it is unreadable."""
    if os.path.islink(full_path):
        text = os.fsencode(os.readlink(full_path))
        digest = hasher("blob", len(text), sample_id)
        digest.update(text)
        return digest.hexdigest()
    if not os.path.isfile(full_path) or not os.access(full_path, os.R_OK):
        return ""
    digest = hasher("blob", os.path.getsize(full_path), sample_id)
    with open(full_path, "rb") as stream:
        while part := stream.read(1 << 20):
            digest.update(part)
    return digest.hexdigest()


def blobs_on_disk(repository: git.Repository, found: list[Change]) -> dict[str, str]:
    """Returns the blob ID of each changed path that is a file or a link now."""
    top, changed = repository.path, {change.path for change in found}
    blobs, unmatched = {}, []
    for change in found:
        full_path = f"{top}/{change.path}"
        if (
            blocking_file(top, change.path, changed)
            or is_folder(full_path)
            or not os.path.lexists(full_path)
        ):
            continue
        blobs[change.path] = unfiltered_blob(full_path, change.new_blob)
        is_file = os.path.isfile(full_path) and not os.path.islink(full_path)
        if is_file and blobs[change.path] not in (change.old_blob, change.new_blob):
            unmatched.append(change.path)
    # git's filters are slow, so apply them only to files whose raw content matches neither commit.
    for start in range(0, len(unmatched), 500):
        batch = unmatched[start:][:500]
        # If git fails, the raw IDs remain, so these files count as locally modified.
        code, output = repository.run("hash-object", "--", *batch)
        blobs.update(zip(batch, [] if code else output.split()))
    return blobs


def in_the_way(top: str, found: list[Change], blobs: dict[str, str], is_resumed: bool) -> list[str]:
    """
    Returns the files in the work tree `top` that applying the changes in `found` would destroy. A
    file that already has the new content is accepted in two cases: if an interrupted checkout is
    resumed, and if the file is below a symlink, where another host may have written it.
    """
    changed, result = {change.path for change in found}, set()
    for change in found:
        parent = blocking_file(top, change.path, changed)
        if parent:
            if change.is_written and parent not in changed:
                result.add(parent)
        elif change.path not in blobs:
            is_there = is_folder(f"{top}/{change.path}")
            if change.is_written and is_there and files_below(top, change.path) - changed:
                result.add(change.path)
        elif blobs[change.path] != change.old_blob:
            may_be_new = is_resumed or is_below_link(top, change.path)
            if not (may_be_new and blobs[change.path] == change.new_blob):
                result.add(change.path)
    return sorted(result)


def staged_in_the_way(repository: git.Repository, old: str | None, new: str) -> list[str]:
    """Returns the paths with changes in git's index that checking out would discard."""
    ours = managed(repository)
    wanted = {change.path: change.new_blob for change in changes(repository, old, new)}
    folders = {parent for path in wanted for parent in folders_above(path)}
    args = ("diff-index", "--cached", "-z", "--no-renames", tree_of(old, new))
    result = []
    for change in parse(repository.must(*args)):
        if change.path in ours or not (change.is_written or change.status == "U"):
            continue
        if change.path in wanted:
            is_dropped = change.status == "U" or change.new_blob != wanted[change.path]
        elif change.path in folders:
            is_dropped = change.new_mode != LINK
        else:
            is_dropped = any(parent in wanted for parent in folders_above(change.path))
        if is_dropped:
            result.append(change.path)
    return result


def submodules(repository: git.Repository, old: str | None, new: str) -> list[str]:
    """Returns the paths of the new commit's submodules."""
    is_added = any(one.new_mode == SUBMODULE for one in changes(repository, old, new))
    if not is_added and not os.path.exists(repository.path + "/.gitmodules"):
        return []
    entries = repository.must("ls-tree", "-r", "-d", "-z", new).split("\0")
    return [one.partition("\t")[2] for one in entries if one.startswith(SUBMODULE)]
