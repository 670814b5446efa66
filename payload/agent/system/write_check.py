"""
Finds volumes that report free space but refuse writes, as when a quota is exceeded. Status queries
must not write, so the watchdog service does test writes and records failures as marker files.
"""

from __future__ import annotations

import errno
import os
import time

from agent.paths import BASE
from agent.system import mounts

MARKS = BASE + "/watchdog"
# An exceeded XFS project quota is reported as ENOSPC.
CAUSES = {errno.EDQUOT: "over-quota", errno.ENOSPC: "full"}
INTERVAL_SECONDS, TRIAL_BYTES = 30, 64 << 10
# A marker expires unless the watchdog renews it, so that a stale one raises no false alarm.
MARK_SECONDS = 300
# The test file has a name, because a folder's quota may not count anonymous files.
TRIAL_FILE = ".p2p-write-check.tmp"


def mark_of(marker_dir: str, name: str, cause: str) -> str:
    """Returns the path of a folder's marker. Markers are empty, so they fit on a full disk."""
    return f"{marker_dir}/{cause}@{name.replace('/', '@')}"


def marked_cause(name: str) -> str | None:
    """Returns why the last test write to one of the daemon's folders failed, or None."""
    for cause in CAUSES.values():
        try:
            if abs(time.time() - os.lstat(mark_of(MARKS, name, cause)).st_mtime) < MARK_SECONDS:
                return cause
        except OSError:
            continue
    return None


def try_write(folder: str) -> str | None:
    """Writes and removes a test file. Returns the cause if a hidden limit refuses that."""
    path = os.path.join(folder, TRIAL_FILE)
    try:
        handle = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, 0o600)
        try:
            with open(handle, "wb") as stream:
                stream.write(os.urandom(TRIAL_BYTES))
                stream.flush()
                # A network file system may report an exceeded quota only on fsync.
                os.fsync(handle)
        finally:
            os.unlink(path)
    except OSError as error:
        # A disk that reports no free space needs no marker, which would outlast the fault.
        usage = os.statvfs(folder)
        is_visible = 0 <= usage.f_bavail * usage.f_frsize < TRIAL_BYTES and usage.f_blocks > 0
        return None if is_visible and error.errno == errno.ENOSPC else CAUSES.get(error.errno or 0)
    return None


def sizes_after(error: str, checkout: str | None) -> str:
    """Names the folders that a run writes to, and their disks' sizes, if it has lacked space."""
    if os.strerror(errno.ENOSPC) not in error:
        return ""
    disks = {path: os.statvfs(path) for path in (BASE, checkout) if path and os.path.isdir(path)}
    return "".join(
        f"; the disk of {path} has {disk.f_bavail * disk.f_frsize >> 20} of "
        f"{disk.f_blocks * disk.f_frsize >> 20} MiB free"
        for path, disk in disks.items()
    )


def set_marker(marker_dir: str, name: str, cause: str | None) -> None:
    for one in CAUSES.values():
        marker = mark_of(marker_dir, name, one)
        if one == cause:
            open(marker, "wb").close()
        elif os.path.lexists(marker):
            os.unlink(marker)


def check(base_dir: str, names: list[str], marker_dir: str) -> None:
    """Tests the named subfolders, with one write per file system, and updates their markers."""
    causes: dict[int, str | None] = {}
    for name in names:
        folder = os.path.join(base_dir, name)
        try:
            if mounts.is_exempt(folder) or mounts.is_exempt(os.path.realpath(folder)):
                continue
            device = os.stat(folder).st_dev
            if device not in causes:
                causes[device] = try_write(folder)
            set_marker(marker_dir, name, causes[device])
        except OSError:
            # The folder is missing, or has a fault that status queries detect without a marker.
            continue


def repeat(base_dir: str, names: list[str], marker_dir: str) -> None:
    """Repeats the check forever. It needs its own thread, because a write may hang."""
    while True:
        check(base_dir, names, marker_dir)
        time.sleep(INTERVAL_SECONDS)
