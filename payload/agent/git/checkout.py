"""
Moves a git work tree to another commit, touching only the paths that differ.

Unlike `git checkout`, this can be repeated or reversed after a crash at any point, never overwrites
an ignored file, and writes through symlinked folders. `move` updates the index, renames conflicting
local files, backs up the old files, writes the new ones, and updates HEAD last.
"""

from __future__ import annotations

import contextlib
import os
import shutil

from agent.git import differences, git
from agent.git.differences import ABSENT, LINK, PROGRAM, SUBMODULE, Change
from agent.git.git import HEAD_LOCK, INDEX_LOCK
from agent.journal import Failed, say
from agent.system import files, modes
from forwarder import atomic


def move(repository: git.Repository, old: str | None, new: str) -> list[str]:
    """Checks out `new`. Files in the way are renamed, and their new names are returned."""
    forget(repository)
    everything = differences.changes(repository, old, new)
    changes = differences.of_files(repository, everything)
    git.checked(*update_index(repository, everything))
    saved, pending = make_way(repository, changes, keeps=True)
    write(repository, pending)
    finish(repository, everything, new)
    return saved


def move_back(repository: git.Repository, old: str, new: str) -> list[str]:
    """Undoes even a partial `move`. Backups are renamed into place, as the disk may be full."""
    everything = differences.changes(repository, old, new)
    saved, pending = make_way(repository, differences.of_files(repository, everything), keeps=False)
    pending = [one for one in pending if not restore_backup(repository, one)]
    if pending:
        # Use a temporary index, because another git process may have locked the real one.
        index = f"{make_scratch_dir(repository)}/index-{os.getpid()}"
        repository.must("read-tree", new, index=index)
        write(repository, pending, index)
    # A failure to update the index is ignored, because the daemon does not need the index.
    with contextlib.suppress(Failed, OSError):
        git.checked(*update_index(repository, everything))
        # The refresh only spares later git commands from hashing these files again.
        repository.write((INDEX_LOCK,), "update-index", "-q", "--refresh")
    finish(repository, everything, new)
    return saved


def scratch_dir(repository: git.Repository) -> str:
    return repository.git_folders()[0] + "/p2p-fleet-move"


def make_scratch_dir(repository: git.Repository) -> str:
    folder = scratch_dir(repository)
    if not os.path.isdir(folder):
        with repository.as_owner():
            os.mkdir(folder)
    return folder


def forget(repository: git.Repository) -> None:
    """Deletes the backups that were kept for a rollback."""
    if os.path.lexists(repository.path + "/.git"):
        shutil.rmtree(scratch_dir(repository), ignore_errors=True)


def backup_path(repository: git.Repository, path: str, mode: str, blob: str) -> str:
    return f"{scratch_dir(repository)}/{files.sha(os.fsencode(f'{mode} {blob} {path}'))}"


def keep(repository: git.Repository, change: Change) -> None:
    """Backs up a file as a hard link. Without hard links, a rollback gets it from git."""
    backup = backup_path(repository, change.path, change.old_mode, change.old_blob)
    with contextlib.suppress(OSError):
        make_scratch_dir(repository)
        os.link(f"{repository.path}/{change.path}", backup, follow_symlinks=False)


def restore_backup(repository: git.Repository, change: Change) -> bool:
    backup = backup_path(repository, change.path, change.new_mode, change.new_blob)
    if not os.path.lexists(backup):
        return False
    target = f"{repository.path}/{change.path}"
    try:
        with repository.as_owner():
            prepare_target(target)
        os.replace(backup, target)
    except OSError:
        return False
    return True


def prepare_target(target: str) -> None:
    """Creates a file's parent folders, and removes an empty folder tree at the file's path."""
    os.makedirs(os.path.dirname(target), exist_ok=True)
    if differences.is_folder(target):
        for folder, _, _ in os.walk(target, topdown=False):
            os.rmdir(folder)


def is_in_place(top: str, change: Change, blob: str | None) -> bool:
    target = f"{top}/{change.path}"
    if blob != change.new_blob or os.path.islink(target) != (change.new_mode == LINK):
        return False
    is_program = bool(os.lstat(target).st_mode & 0o100)
    return change.new_mode in (LINK, change.old_mode) or is_program == (change.new_mode == PROGRAM)


def make_way(
    repository: git.Repository, changes: list[Change], keeps: bool
) -> tuple[list[str], list[Change]]:
    """
    Renames conflicting local files, and removes the files that the commit deletes. If `keeps` is
    set, it also backs up the old files. Returns (the renamed files' paths, the pending changes).
    """
    top, blobs = repository.path, differences.blobs_on_disk(repository, changes)
    saved = []
    for path in differences.in_the_way(top, changes, blobs, True):
        with writer_of(repository, path):
            saved.append(set_aside(f"{top}/{path}"))
        blobs = {name: blob for name, blob in blobs.items() if os.path.lexists(f"{top}/{name}")}
    pending = [
        one for one in changes if one.is_written and not is_in_place(top, one, blobs.get(one.path))
    ]
    for one in changes:
        if keeps and blobs.get(one.path) == one.old_blob:
            keep(repository, one)
        if one.path in blobs and not one.is_written:
            with writer_of(repository, one.path):
                os.unlink(f"{top}/{one.path}")
            remove_empty_folders(repository, one.path)
    return saved, pending


def writer_of(repository: git.Repository, path: str) -> contextlib.AbstractContextManager[None]:
    """Acts as the checkout's owner if `path` is below a symlink, whose volume may refuse root."""
    is_linked = differences.is_below_link(repository.path, path)
    return repository.as_owner() if is_linked else contextlib.nullcontext()


def update_index(repository: git.Repository, changes: list[Change]) -> tuple[int, str]:
    removals_first = sorted(changes, key=lambda one: one.new_mode != ABSENT)
    text = "".join(f"{one.new_mode} {one.new_blob}\t{one.path}\0" for one in removals_first)
    args = ("update-index", "-z", "--index-info")
    return repository.write((INDEX_LOCK,), *args, stdin=os.fsencode(text))


def paths_input(changes: list[Change]) -> bytes:
    return os.fsencode("".join(one.path + "\0" for one in changes if one.is_written))


def export(
    repository: git.Repository, changes: list[Change], prefix: str, index: str | None = None
) -> None:
    if paths_input(changes):
        args = ("checkout-index", "-f", "-z", "--prefix=" + prefix, "--stdin")
        repository.must(*args, stdin=paths_input(changes), index=index)


def write(repository: git.Repository, changes: list[Change], index: str | None = None) -> None:
    """Writes files from the index. git would replace symlinked folders, so we copy into those."""
    linked = [one for one in changes if differences.is_below_link(repository.path, one.path)]
    plain = [one for one in changes if not differences.is_below_link(repository.path, one.path)]
    if plain and not index:
        args = ("checkout-index", "-f", "-u", "-z", "--stdin")
        git.checked(*repository.write((INDEX_LOCK,), *args, stdin=paths_input(plain)))
    else:
        export(repository, plain, "", index)
    temporary = scratch_dir(repository) + "/linked/"
    export(repository, linked, temporary, index)
    with repository.as_owner():
        for one in linked:
            copy(temporary + one.path, f"{repository.path}/{one.path}")


def copy(path: str, target: str) -> None:
    prepare_target(target)
    temporary = f"{target}.p2p-new-{os.urandom(4).hex()}"
    try:
        shutil.copyfile(path, temporary, follow_symlinks=False)
        if not os.path.islink(path):
            modes.attempt(shutil.copymode, path, temporary)
        atomic.publish(temporary, target)
    finally:
        if os.path.lexists(temporary):
            os.unlink(temporary)


def finish(repository: git.Repository, everything: list[Change], new: str) -> None:
    with repository.as_owner():
        for change in everything:
            # git represents an uninitialized submodule as an empty folder.
            with contextlib.suppress(OSError):
                if change.new_mode == SUBMODULE:
                    os.makedirs(f"{repository.path}/{change.path}")
                elif (change.old_mode, change.new_mode) == (SUBMODULE, ABSENT):
                    os.rmdir(f"{repository.path}/{change.path}")
    flush(repository, differences.of_files(repository, everything))
    if repository.head() != new:
        args = ("update-ref", "--no-deref", "-m", "p2p-fleet", "HEAD", new)
        git.checked(*repository.write((HEAD_LOCK,), *args))


def set_aside(path: str) -> str:
    saved = f"{path}.{git.saved_name()}"
    os.rename(path, saved)
    say("saved", path, "as", saved)
    return saved


def remove_empty_folders(repository: git.Repository, path: str) -> None:
    """Removes empty parent folders, except those that a rollback could not create again."""
    with repository.as_owner(), contextlib.suppress(OSError):
        for parent in reversed(differences.folders_above(path)):
            os.rmdir(f"{repository.path}/{parent}")


def flush(repository: git.Repository, changes: list[Change]) -> None:
    """Syncs the changed files to disk. git does not, so a power cut could leave them empty."""
    paths = {path for one in changes for path in (*differences.folders_above(one.path), one.path)}
    atomic.flush_all([f"{repository.path}/{path}" for path in paths])
