"""
Checks that permissions, mounts and disk space allow checking out another commit. Each `of_…`
function returns a list of problems, as messages that include the remedy.
"""

from __future__ import annotations

import os
import shlex
import stat

from agent.git import differences, git
from agent.macos import IS_MAC
from agent.paths import NEXT_SOURCE
from agent.system import files

# git needs this much space besides the files, for two copies of the index, logs and refs.
SPARE_BYTES = 16 << 20
COMMON_DIR_PATHS = ("objects", "objects/pack", "refs", git.REFS.rstrip("/"))


def listed(names: list[str]) -> str:
    return ", ".join(names[:5]) + (f" and {len(names) - 5} more" if names[5:] else "")


def folder_of(path: str) -> str:
    """Returns the nearest existing folder above a path."""
    folder = os.path.dirname(path)
    return folder if os.path.isdir(folder) else folder_of(folder)


def is_writable(path: str) -> bool:
    return os.access(path, os.W_OK | (os.X_OK if os.path.isdir(path) else 0), effective_ids=IS_MAC)


def is_sticky_protected(path: str) -> bool:
    """Tells whether the folder's sticky bit keeps the current user from replacing a file."""
    folder = os.stat(folder_of(path))
    if not folder.st_mode & stat.S_ISVTX or not os.path.lexists(path):
        return False
    return os.geteuid() not in (0, folder.st_uid, os.lstat(path).st_uid)


def of_git(repository: git.Repository) -> list[str]:
    """Returns why the checkout's owner cannot write to the files in `.git`."""
    git_dir, common_dir = repository.git_folders()[0], repository.git_folders()[-1]
    written = [git_dir, *(f"{git_dir}/{name}" for name in ("FETCH_HEAD", "logs/HEAD"))]
    written += [f"{common_dir}/{name}" for name in COMMON_DIR_PATHS]
    written += [] if os.path.exists(git_dir + "/logs/HEAD") else [git_dir + "/logs"]
    read = [f"{git_dir}/index", f"{git_dir}/HEAD", f"{common_dir}/config"]
    written, read = (list(filter(os.path.exists, paths)) for paths in (written, read))
    with repository.as_owner():
        denied = [path for path in written if not is_writable(path)]
        denied += [path for path in read if not os.access(path, os.R_OK, effective_ids=IS_MAC)]
    return explain(repository, denied)


def of_files(repository: git.Repository, changes: list[differences.Change]) -> list[str]:
    paths = [f"{repository.path}/{one.path}" for one in changes]
    paths = [path for one, path in zip(changes, paths) if one.is_written or os.path.lexists(path)]
    with repository.as_owner():
        denied = [one for one in set(map(folder_of, paths)) if not is_writable(one)]
        denied += filter(is_sticky_protected, paths)
    return explain(repository, denied)


def of_folders(repository: git.Repository, folders: list[str]) -> list[str]:
    paths = [os.path.normpath(f"{repository.path}/{folder}") for folder in folders]
    with repository.as_owner():
        denied = [path for path in paths if os.path.isdir(path) and not is_writable(path)]
    return explain(repository, denied)


def explain(repository: git.Repository, denied: list[str]) -> list[str]:
    """Groups inaccessible paths by cause (read-only mount, mode or owner) into messages."""
    user, causes = repository.owner, {}
    for path in sorted(set(map(os.path.realpath, denied))):
        owner = files.owner_name(os.lstat(path).st_uid)
        is_read_only = os.path.exists(path) and os.statvfs(path).f_flag & os.ST_RDONLY
        causes[path] = "" if is_read_only else owner
    result = []
    for cause in sorted(set(causes.values())):
        paths = [path for path in causes if causes[path] == cause]
        if cause != user:
            paths = [one for one in paths if not any(one.startswith(up + "/") for up in paths)]
        names, words = listed(paths), " ".join(map(shlex.quote, paths[:5]))
        if not cause:
            result.append(f"{names} is on a read-only file system; mount it for writing")
        elif cause == user:
            result.append(f"{user} has no permission to write {names}; run `chmod u+rwX {words}`")
        else:
            remedy = f"run `sudo chown -R {user} {words}`"
            result.append(f"{user} may not write {names}, owned by {cause}; {remedy}")
    return result


def sizes_of(repository: git.Repository, changes: list[differences.Change]) -> list[int]:
    """Returns the new files' sizes, from their staged copies if present, else from git's blobs."""
    try:
        return [os.lstat(f"{NEXT_SOURCE}{repository.path}/{one.path}").st_size for one in changes]
    except OSError:
        blobs = "".join(one.new_blob + "\n" for one in changes).encode()
        lines = repository.must("cat-file", "--batch-check=%(objectsize)", stdin=blobs).splitlines()
        return [int(line) if line.isdigit() else 0 for line in lines]


def of_room(repository: git.Repository, changes: list[differences.Change]) -> list[str]:
    """Reports each disk that cannot hold the new files beside the backups of the old ones."""
    written = [one for one in changes if one.is_written]
    git_dir = repository.git_folders()[0]
    # `needs` maps each device to (a path on it, the bytes needed, the inodes needed).
    needs = {os.stat(git_dir).st_dev: (repository.path, SPARE_BYTES, 16)}
    # The disk with the staged copies needs no extra space, because they are deleted first.
    staging_device = os.stat(NEXT_SOURCE).st_dev if os.path.isdir(NEXT_SOURCE) else None
    for one, size in zip(written, sizes_of(repository, written)):
        folder = folder_of(f"{repository.path}/{one.path}")
        device = os.stat(folder).st_dev
        if device != staging_device:
            path, total, count = needs.get(device, (folder, 0, 0))
            needs[device] = path, total + size + 4096, count + 1
    result = []
    for path, total, count in needs.values():
        disk = os.statvfs(path)
        free = disk.f_bavail * disk.f_frsize
        # Some volumes report no sizes, or -1 for what they do not know.
        if disk.f_blocks > 0 and 0 <= free < total:
            amounts = f"{free >> 20} MiB free, and the switch needs {(total >> 20) + 1}"
            result.append(f"the disk of {path} has {amounts}; make room there")
        elif disk.f_files > 0 and 0 <= disk.f_favail < count:
            result.append(f"the disk of {path} has no free inodes; make room there")
    return result
