"""
Reports free space, and finds full, read-only, unmounted or hung disks under the folders we write.

A system call on a hung mount may never return, and can keep its process from exiting. So `Check`
forks a child, in which a `Survey` inspects each `Folder` in its own thread. The child reports
through a pipe, and the parent does not wait for it to exit if a thread hangs. Throughout, `service`
is the daemon's working folder.
"""

from __future__ import annotations

import _thread
import errno
import fcntl
import json
import os
import sys

from agent.facts import archives
from agent.paths import BASE, LOG_DIR
from agent.system import mounts, write_check

# Importing `typing` would slow every probe down.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

SERVICE_FOLDERS = mounts.SERVICE_FOLDERS
# A folder counts as hung after ANSWER_SECONDS (enough for a disk to spin up), or REPEAT_SECONDS if
# a hang is already known. A child that finds a hang holds HANG_LOCK for up to LINGER_SECONDS.
ANSWER_SECONDS, REPEAT_SECONDS, LINGER_SECONDS = 15.0, 1.0, 120.0
# An existing file serves as the lock, because the check must write nothing. /proc cannot hang.
HANG_LOCK = "/proc/filesystems"
# A disk with less than this is full. For a small disk, the limit is 1 % of it.
MIN_BYTES, MIN_INODES = 64 << 20, 100
# A larger figure stands for "unknown", and would not be exact in JSON.
MAX_BYTES = 1 << 53
MAX_LINKS, MAX_DESCRIPTORS = 40, 1024
# These errors mean that a file system has lost its device, its server or its FUSE process.
DEAD = (errno.EIO, errno.ESTALE, errno.ENOTCONN, errno.ENODEV, errno.EHOSTDOWN, errno.ETIMEDOUT)


def written_folders(service: str | None) -> list[str]:
    """Lists the folders to which the daemon, its jobs, the copier and the agent write."""
    of_daemon = [service, *(f"{service}/{name}" for name in SERVICE_FOLDERS)] if service else []
    return ["/", *of_daemon, BASE, LOG_DIR]


def cause_of(usage: os.statvfs_result, options: list[str]) -> str | None:
    """Returns why a file system is unwritable, if it is. Ignores totals of 0 and counts of -1."""
    # After an error, newer kernels stop writes to ext4 without setting ST_RDONLY.
    if usage.f_flag & os.ST_RDONLY or "emergency_ro" in options:
        return "read-only"
    if 0 <= usage.f_bavail * usage.f_frsize < min(MIN_BYTES, usage.f_blocks * usage.f_frsize / 100):
        return "full"
    return "no-inodes" if 0 <= usage.f_favail < min(MIN_INODES, usage.f_files / 100) else None


class Folder:
    """Holds one folder's state. It is updated step by step, because `inspect` may hang."""

    def __init__(self, path: str, table: dict[str, list[str]]) -> None:
        """Starts as hung, until `inspect` returns. `table` has each mount point's options."""
        self.path, self._table = path, table
        # The resolved path that was accessed last. After a hang, it shows which mount hangs.
        self.place = "/"
        self.cause: str | None = "hung"
        self.disk: tuple[int, dict[str, Any]] | None = None

    def mount(self) -> str:
        points = [point for point in self._table if mounts.contains(point, self.place)]
        return max(points, key=len) if points and self.cause != "unmounted" else self.place

    def inspect(self) -> None:
        try:
            self.cause = self._find_problem()
        except OSError as error:
            self.cause = "hung" if error.errno in DEAD else None

    def _find_problem(self) -> str | None:
        self._follow(self.path, MAX_LINKS)
        there = self.path
        while not os.path.lexists(there):
            there = os.path.dirname(there)
        try:
            usage = os.statvfs(there)
        except FileNotFoundError:
            # The path is a dangling symlink, for example to an unplugged drive.
            return "unmounted" if there == self.path else None
        free, total = (count * usage.f_frsize for count in (usage.f_bavail, usage.f_blocks))
        free, total = (free, total) if 0 <= free <= total < MAX_BYTES else (0, 0)
        disk = {"path": there, "freeBytes": free, "totalBytes": total}
        cause = cause_of(usage, self._table.get(self.mount(), []))
        if cause in ("read-only", "no-inodes"):
            disk["refusesFiles"] = True
        self.disk = os.stat(there).st_dev, disk
        # The system volume of macOS is always read-only.
        return cause if there == self.path and (sys.platform, there) != ("darwin", "/") else None

    def _follow(self, path: str, links_left: int) -> None:
        """Resolves links like `realpath`, but records each step, to show which path hangs."""
        if path.startswith("/"):
            self.place = "/"
        for name in path.split("/"):
            self.place = os.path.normpath(os.path.join(self.place, name))
            try:
                target = os.readlink(self.place)
            except OSError as error:
                if error.errno in DEAD:
                    raise
                continue
            if not links_left:
                raise OSError(errno.ELOOP, os.strerror(errno.ELOOP))
            self.place = os.path.dirname(self.place)
            self._follow(target, links_left - 1)


class Survey:
    """Checks all folders in parallel, in the child process."""

    def __init__(self, service: str | None) -> None:
        table, written = dict(mounts.read_table(mounts.MOUNT_TABLE)), written_folders(service)
        self._folders = [Folder(path, table) for path in written]
        # Other mounts below `service` may be read-only on purpose, so check them only for hangs.
        inner = [point for point in table if service and mounts.contains(service, point)]
        self._others = [Folder(point, table) for point in inner if point not in written]
        self._unmounted: list[str] = []
        self._archives: list[str] = []
        self._write_errors: dict[str, str | None] = {}
        self._running: list[_thread.LockType] = []
        for folder in (*self._folders, *self._others):
            self._start(folder.inspect)
        if service:
            self._start(lambda: self._read_write_errors(service))
            self._start(lambda: self._unmounted.extend(mounts.awaited(service)))
            self._start(lambda: self._archives.extend(archives.missing(service)))
        self._start(lambda: self._unmounted.extend(mounts.missing(written)))

    def _read_write_errors(self, service: str) -> None:
        for name in SERVICE_FOLDERS:
            self._write_errors[f"{service}/{name}"] = write_check.marked_cause(name)

    def _start(self, action: Callable[[], None]) -> None:
        def run() -> None:
            try:
                action()
            finally:
                lock.release()

        lock = _thread.allocate_lock()
        lock.acquire()
        self._running.append(lock)
        _thread.start_new_thread(run, ())

    def wait(self, seconds: float) -> bool:
        """Returns whether all threads have ended. Short waits give a stalled host more time."""
        for _ in range(int(seconds * 10)):
            while self._running and self._running[-1].acquire(timeout=0.1):
                self._running.pop()
        return not self._running

    def result(self) -> dict[str, Any]:
        """Returns each disk once, and each mount that has a problem once."""
        disks: dict[int, dict[str, Any]] = {}
        causes = dict.fromkeys(self._unmounted, "unmounted")
        for folder in [*self._folders, *(one for one in self._others if one.cause == "hung")]:
            if mounts.is_exempt(folder.path, folder.place):
                continue
            if folder.disk:
                disk = disks.setdefault(*folder.disk)
                disk.update({"hasStore": True} if folder.path.endswith("/data/standby") else {})
            is_beneath = any(mounts.contains(point, folder.place) for point in self._unmounted)
            if folder.cause and not is_beneath:
                causes[folder.mount()] = folder.cause
            elif not is_beneath and (write_error := self._write_errors.get(folder.path)):
                causes.setdefault(folder.mount(), write_error)
        problems = [{"mount": mount, "cause": cause} for mount, cause in sorted(causes.items())]
        unneeded = [
            {"mount": mount, "cause": "unmounted", "isArchive": True}
            for mount in self._archives
            if mount not in causes
        ]
        return {"disk": list(disks.values()), "storage": [*problems, *unneeded]}


def is_hang_known() -> bool:
    """Tells whether the child of an earlier check is still waiting on a hung mount."""
    try:
        with open(HANG_LOCK, "rb") as lock:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def report(service: str | None, pipe: int) -> None:
    """Writes the result of a survey to a pipe, and stays for a while if a folder hangs."""
    # A child that hangs must not keep the SSH session or the exporter's port open.
    os.closerange(0, pipe)
    os.closerange(pipe + 1, MAX_DESCRIPTORS)
    survey = Survey(service)
    has_ended = survey.wait(REPEAT_SECONDS) or (
        not is_hang_known() and survey.wait(ANSWER_SECONDS - REPEAT_SECONDS)
    )
    with open(pipe, "w", encoding="ascii") as stream:
        json.dump([survey.result(), has_ended], stream)
    if not has_ended:
        with open(HANG_LOCK, "rb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            survey.wait(LINGER_SECONDS)


class Check:
    """Runs each survey in a child process. While a child hangs, its result is reused."""

    def __init__(self) -> None:
        self._child: int | None = None
        self.result: dict[str, Any] = {"disk": [], "storage": []}

    @property
    def has_hang(self) -> bool:
        return any(problem["cause"] == "hung" for problem in self.result["storage"])

    def run(self, service: str | None) -> dict[str, Any]:
        """Returns the facts `disk` and `storage`. Raises OSError and ValueError."""
        if self._child and os.waitpid(self._child, os.WNOHANG)[0] == 0:
            return self.result
        self._child = None
        reader, writer = os.pipe()
        with open(reader, "rb") as stream:
            with open(writer, "wb"):
                self._child = child = os.fork()
                if child == 0:
                    try:
                        report(service, writer)
                    finally:
                        os._exit(0)
            self.result, has_ended = json.load(stream)
        if has_ended:
            os.waitpid(child, 0)
            self._child = None
        return self.result
