"""
Moves a checkout between two commits. Unlike `git checkout`, a move can be repeated or reversed
after a crash at any point, and never overwrites an ignored file. It touches only paths that differ.
"""

from __future__ import annotations

import os
import time

from agent.journal import Held, say
from agent.source import git
from agent.system import contents, shell

ABSENT, LINK, SUBMODULE = "000000", "120000", "160000"
INDEX_LOCK, HEAD_LOCK = "index.lock", "HEAD.lock"
# Above this number of files, the file system is flushed as a whole.
MOST_FLUSHED = 200


class Change:
    """A path that differs between two commits, from `git diff-tree`."""

    def __init__(self, header: str, path: str) -> None:
        self.old_mode, self.new_mode, self.old_blob, self.new_blob = header[1:].split()[:4]
        self.path = path


def changes(repository: git.Repository, old: str | None, new: str) -> list[Change]:
    old = old or repository.must("hash-object", "-t", "tree", "--stdin").strip()
    parts = repository.must("diff-tree", "-r", "-z", "--no-renames", old, new).split("\0")
    return [Change(header, path) for header, path in zip(parts[::2], parts[1::2])]


def managed(repository: git.Repository) -> set[str]:
    """Files that we write into the checkout, such as the inventory. A commit may have them too."""
    top = repository.path + "/"
    return {path[len(top) :] for path in contents.ours() if path.startswith(top)}


def of_files(repository: git.Repository, found: list[Change]) -> list[Change]:
    """The changes that reach the work tree."""
    ours = managed(repository)
    return [
        one
        for one in found
        if one.path not in ours and {one.old_mode, one.new_mode} - {ABSENT, SUBMODULE}
    ]


def has_local_changes(repository: git.Repository) -> bool:
    lines = repository.must("status", "--porcelain", "-z", "--untracked-files=no").split("\0")
    return bool({line[3:] for line in lines if line} - managed(repository))


def is_folder(path: str) -> bool:
    return os.path.isdir(path) and not os.path.islink(path)


def file_above(top: str, path: str) -> str | None:
    """A file or link that stands where this path needs a folder."""
    names = path.split("/")
    for depth in range(1, len(names)):
        above = "/".join(names[:depth])
        if not is_folder(f"{top}/{above}"):
            return above if os.path.lexists(f"{top}/{above}") else None
    return None


def files_below(top: str, path: str) -> set[str]:
    if not is_folder(f"{top}/{path}"):
        return {path}
    names = os.listdir(f"{top}/{path}")
    return {one for name in names for one in files_below(top, f"{path}/{name}")}


def differing(repository: git.Repository, blobs: dict[str, set[str]]) -> list[str]:
    """The files whose content is none of their blobs."""
    links, rest = [], []
    for path in blobs:
        place = f"{repository.path}/{path}"
        if not os.path.islink(place):
            rest.append(path)
            continue
        text = os.fsencode(os.readlink(place))
        if repository.must("hash-object", "--stdin", stdin=text).strip() not in blobs[path]:
            links.append(path)
    # Filters are slow, so they only get the files that differ as they are.
    for options in (["--no-filters"], []):
        found: list[str] = []
        for start in range(0, len(rest), 500):
            found += repository.must("hash-object", *options, "--", *rest[start:][:500]).split()
        rest = [path for path, blob in zip(rest, found) if blob not in blobs[path]]
    return links + rest


def in_the_way(repository: git.Repository, found: list[Change], is_resumed: bool) -> list[str]:
    """What a move would destroy. `is_resumed`: files of the new commit may be there already."""
    top, paths = repository.path, {one.path for one in found}
    result, blobs = set(), {}
    for one in found:
        above, is_written = file_above(top, one.path), one.new_mode not in (ABSENT, SUBMODULE)
        if above:
            if is_written and above not in paths:
                result.add(above)
        elif is_folder(f"{top}/{one.path}"):
            if is_written and files_below(top, one.path) - paths:
                result.add(one.path)
        elif os.path.lexists(f"{top}/{one.path}"):
            blobs[one.path] = {one.old_blob, one.new_blob} if is_resumed else {one.old_blob}
    return sorted(result.union(differing(repository, blobs)))


def check(repository: git.Repository, old: str | None, new: str) -> None:
    """Raises Held where a move would touch somebody's files, or meet somebody's lock."""
    paths = in_the_way(repository, of_files(repository, changes(repository, old, new)), False)
    if paths:
        names = ", ".join(paths[:5]) + (f" and {len(paths) - 5} more" if paths[5:] else "")
        raise Held(
            f"{repository.path} has local files that {new[:12]} would replace: {names}; "
            "move them away first"
        )
    git.remove_our_locks()
    locks = [f"{repository.git_folders()[0]}/{name}" for name in (INDEX_LOCK, HEAD_LOCK)]
    for lock in filter(os.path.exists, locks):
        time.sleep(2)
        if os.path.exists(lock):
            raise Held(f"{lock} belongs to another git; remove it if that has ended")


def move(repository: git.Repository, old: str | None, new: str) -> list[str]:
    """Returns the new names of files that were in the way, which only a `check` rules out."""
    found = changes(repository, old, new)
    update_index(repository, found, new)
    found = of_files(repository, found)
    saved = [set_aside(f"{repository.path}/{one}") for one in in_the_way(repository, found, True)]
    for one in found:
        if one.new_mode in (ABSENT, SUBMODULE) and not file_above(repository.path, one.path):
            remove(repository.path, one.path)
    write_files(repository, found)
    # Only saves later commands the hashing of these files.
    repository.write((INDEX_LOCK,), "update-index", "-q", "--refresh")
    if repository.head() != new:
        words = ("update-ref", "--no-deref", "-m", "p2p-fleet", "HEAD", new)
        git.checked(*repository.write((HEAD_LOCK,), *words))
    flush(repository, found)
    return saved


def update_index(repository: git.Repository, found: list[Change], new: str) -> None:
    removals_first = sorted(found, key=lambda one: one.new_mode != ABSENT)
    text = "".join(f"{one.new_mode} {one.new_blob}\t{one.path}\0" for one in removals_first)
    words = ("update-index", "-z", "--index-info")
    code, output = repository.write((INDEX_LOCK,), *words, stdin=os.fsencode(text))
    # Somebody's lock that has stopped a move at its start must not stop the way back.
    if code and repository.run("diff-index", "--cached", "--quiet", new)[0]:
        git.checked(code, output)


def write_files(
    repository: git.Repository, found: list[Change], prefix: str = "", index: str | None = None
) -> None:
    text = "".join(one.path + "\0" for one in found if one.new_mode not in (ABSENT, SUBMODULE))
    words = ("checkout-index", "-f", "-z", "--prefix=" + prefix, "--stdin")
    repository.must(*words, stdin=os.fsencode(text), index=index)


def set_aside(path: str) -> str:
    saved = f"{path}.p2p-saved-{time.time_ns()}"
    os.rename(path, saved)
    say("saved", path, "as", saved)
    return saved


def remove(top: str, path: str) -> None:
    """With the folders that become empty, as git does."""
    if is_folder(f"{top}/{path}") or not os.path.lexists(f"{top}/{path}"):
        return
    os.unlink(f"{top}/{path}")
    while "/" in path:
        path = os.path.dirname(path)
        try:
            os.rmdir(f"{top}/{path}")
        except OSError:
            return


def flush(repository: git.Repository, found: list[Change]) -> None:
    """git does not, and a power cut after the journal is closed must not leave empty files."""
    if len(found) > MOST_FLUSHED:
        shell.run(["sync", "-f", repository.path], quiet=True)
        return
    paths = [f"{repository.path}/{one.path}" for one in found if one.new_mode != LINK]
    paths += [f"{repository.git_folders()[0]}/{name}" for name in ("index", "HEAD")]
    for path in filter(os.path.exists, [*paths, *{os.path.dirname(path) for path in paths}]):
        handle = os.open(path, os.O_RDONLY)
        try:
            os.fsync(handle)
        except OSError:
            # Some network volumes cannot.
            pass
        finally:
            os.close(handle)
