"""
Works around a daemon bug: some of its code writes to ai-service/ai-service (the "doubled" folder),
while its data sync reads only ai-service. Files found there are moved up, and each subfolder
becomes a symlink such as data -> ../data. One symlink to "." would make directory walks loop.
"""

from __future__ import annotations

import errno
import os

from agent import state
from agent.journal import Failed
from agent.macos import IS_MAC, process_table
from agent.paths import MARK
from agent.system import files, modes
from forwarder import atomic

# The folders that the daemon writes are always linked; those that it reads, only if they exist.
WRITTEN_DIRS = ("data", "logs", "models")
READ_DIRS = ("app", "config", "scripts", "venv")
IGNORE = ".gitignore"
IGNORE_TEXT = f"# {MARK}: links for parts of the daemon that name this folder twice.\n*\n"
# A SQLite database and its side files must be moved together.
DB_SUFFIXES = ("", "-wal", "-shm", "-journal")
MAX_COUNTED = 100_000


def folder_of(base_dir: str) -> str | None:
    """Returns the doubled folder's path, or None if a user's symlink or checkout is there."""
    folder = base_dir + "/ai-service"
    if not os.path.isdir(base_dir) or os.path.islink(folder) or os.path.isfile(folder):
        return None
    daemon = folder + "/scripts/p2p_orchestrator.py"
    return None if os.path.exists(daemon) and not os.path.islink(folder + "/scripts") else folder


def entries(folder: str) -> list[str]:
    return sorted(set(os.listdir(folder)) - {IGNORE}) if os.path.isdir(folder) else []


def is_link(folder: str, name: str) -> bool:
    path = f"{folder}/{name}"
    return os.path.islink(path) and os.readlink(path) == "../" + name


def stranded(folder: str) -> list[str]:
    """Returns the entries that must be moved up: those that are not links to the parent folder."""
    names = [name for name in entries(folder) if not is_link(folder, name)]
    real = os.path.realpath
    return [name for name in names if real(f"{folder}/{name}") != real(f"{folder}/../{name}")]


def missing_links(base_dir: str, folder: str) -> list[str]:
    wanted = [*WRITTEN_DIRS, *(name for name in READ_DIRS if os.path.isdir(f"{base_dir}/{name}"))]
    return [name for name in wanted if not os.path.exists(f"{folder}/{name}")]


def count_files(paths: list[str]) -> int:
    total = 0
    for path in paths:
        if os.path.islink(path) or not os.path.isdir(path):
            total += 1
            continue
        for _, _, names in os.walk(path):
            total += len(names)
            if total >= MAX_COUNTED:
                return total
    return total


def fact(base_dir: str | None) -> dict[str, object] | None:
    """Returns the number of files to move, or None if the folder is already set up."""
    folder = folder_of(base_dir) if base_dir else None
    if not base_dir or folder is None:
        return None
    to_move = stranded(folder)
    if to_move or missing_links(base_dir, folder) or not os.path.exists(f"{folder}/{IGNORE}"):
        return {"files": count_files([f"{folder}/{name}" for name in to_move])}
    return None


def converge(base_dir: str, user: str) -> tuple[str, str] | None:
    before, folder = fact(base_dir), folder_of(base_dir)
    if before is None or folder is None:
        return None
    state.update(doubled=folder)
    files.make_dirs(folder, user)
    if not os.path.exists(f"{folder}/{IGNORE}"):
        files.write(f"{folder}/{IGNORE}", IGNORE_TEXT.encode(), owner=user)
    to_move = stranded(folder)
    move_all(folder, base_dir, to_move)
    for name in WRITTEN_DIRS:
        # `lexists` preserves a dangling symlink, whose volume may only be unmounted.
        if not os.path.lexists(f"{base_dir}/{name}"):
            files.make_dirs(f"{base_dir}/{name}", user)
    for name in {*to_move, *missing_links(base_dir, folder)}:
        if os.path.isdir(f"{base_dir}/{name}") and not os.path.lexists(f"{folder}/{name}"):
            link(folder, name)
    in_use = count_files([f"{folder}/{name}" for name in stranded(folder)])
    return f"{before['files']} files", f"{in_use} left that are in use" if in_use else "linked"


def link(folder: str, name: str) -> None:
    modes.attempt(os.symlink, "../" + name, f"{folder}/{name}")
    if not is_link(folder, name):
        raise Failed(f"the volume refuses symbolic links in {folder}; move the checkout to a disk")


def move_all(source: str, target: str, names: list[str]) -> None:
    """Merges entries of one folder into another, without overwriting anything."""
    for name in names:
        path, destination = f"{source}/{name}", f"{target}/{name}"
        if not os.path.lexists(path):
            # This SQLite side file was already moved with its database.
            continue
        if os.path.isdir(path) and not os.path.islink(path):
            move_folder(path, destination)
        else:
            move_file(path, destination)


def move_folder(path: str, target: str) -> None:
    if not os.path.isdir(target):
        target, info = free_name(target), os.stat(path)
        if rename(path, target):
            return
        os.mkdir(target, info.st_mode)
        modes.attempt(os.chown, target, info.st_uid, info.st_gid)
        atomic.flush_name(target)
    move_all(path, target, sorted(os.listdir(path)))
    if not os.listdir(path):
        os.rmdir(path)


def move_file(path: str, target: str) -> None:
    import shutil

    target = free_name(target)
    suffixes = [suffix for suffix in DB_SUFFIXES if os.path.lexists(path + suffix)]
    if all(rename(path + suffix, target + suffix) for suffix in suffixes):
        return
    # Another file system needs a copy. Skip open files, since later writes to them would be lost.
    if is_open(path):
        return
    for suffix in suffixes:
        temporary, info = target + suffix + ".p2p-new", os.lstat(path + suffix)
        shutil.copy2(path + suffix, temporary, follow_symlinks=False)
        modes.attempt(os.lchown, temporary, info.st_uid, info.st_gid)
        atomic.publish(temporary, target + suffix)
    for suffix in suffixes:
        os.unlink(path + suffix)


def free_name(target: str) -> str:
    """Returns an unused path like `target`. It keeps the extension, which the data sync matches."""
    stem, extension = os.path.splitext(target)
    number = 0
    while any(os.path.lexists(target + suffix) for suffix in DB_SUFFIXES):
        number += 1
        target = f"{stem}.moved-{number}{extension}"
    return target


def rename(path: str, target: str) -> bool:
    """Renames a file or folder. Returns False if the paths are on different file systems."""
    try:
        os.rename(path, target)
    except OSError as error:
        if error.errno != errno.EXDEV:
            raise
        return False
    return True


def is_open(path: str) -> bool:
    """Tells whether a process has the file open, or the database that it belongs to."""
    real = os.path.realpath(path)
    names = {real[: len(real) - len(suffix)] for suffix in DB_SUFFIXES if real.endswith(suffix)}
    if IS_MAC:
        return any(process_table.open_files("--", name) for name in names)
    for link in files.matching("/proc/*/fd/*"):
        try:
            if os.readlink(link) in names:
                return True
        except OSError:
            continue
    return False


def remove() -> tuple[str, str] | None:
    """Removes our links; files that were moved stay where they are now."""
    folder = state.load().get("doubled")
    if not folder or not os.path.isdir(folder):
        return None
    for name in entries(folder):
        if is_link(folder, name):
            os.unlink(f"{folder}/{name}")
    if files.text_of(f"{folder}/{IGNORE}") == IGNORE_TEXT:
        os.unlink(f"{folder}/{IGNORE}")
    if not os.listdir(folder):
        os.rmdir(folder)
    return "linked", "removed"
