"""Says which disk was full. The error does not, and our folder is often on another one than the checkout."""

from __future__ import annotations

import errno
import os

from agent.paths import BASE

# apt downloads its packages below this folder.
SYSTEM_FOLDER = "/var"


def explained(error: str, checkout: str | None) -> str:
    """Adds the size of each disk that a run writes to, if a program has reported a lack of space."""
    if os.strerror(errno.ENOSPC) not in error:
        return error
    folders: dict[str, list[str]] = {}
    for folder in filter(None, (BASE, SYSTEM_FOLDER, checkout)):
        folders.setdefault(mount_point(folder), []).append(folder)
    try:
        disks = [f"{space_on(mount)}, for {' and '.join(on)}" for mount, on in folders.items()]
    except OSError:
        return error
    return f"{error} ({'; '.join(disks)})"


def mount_point(folder: str) -> str:
    path = os.path.realpath(folder)
    while not os.path.ismount(path):
        path = os.path.dirname(path)
    return path


def space_on(mount: str) -> str:
    disk = os.statvfs(mount)
    free, total = (blocks * disk.f_frsize // 10**6 for blocks in (disk.f_bavail, disk.f_blocks))
    return f"{mount} has {free:,} of {total:,} MB free"
