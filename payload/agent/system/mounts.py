"""
Finds the mounts that a host declares for its boot, and waits for those that the daemon needs. A Mac
declares none: there, each folder in /Volumes stands for an external volume.

The launcher contains this file, so it imports only the standard library.
"""

from __future__ import annotations

import os
import re
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Callable, Iterable

FSTAB = "/etc/fstab"
UNITS = "/etc/systemd/system"
MOUNT_TABLE = "/proc/self/mounts"
# The team lists here, one on each line, the folders that are read-only or optional on purpose.
# components/host/facts/storage.ts has the same path.
EXEMPT = "/etc/ringrift/storage-exempt"
# The daemon and its jobs write to these folders of ai-service.
WRITTEN_FOLDERS = ("data", "models", "logs")
# Users often move these subfolders of `data` to other disks, with a mount or a symlink.
DATA_FOLDERS = (
    "games",
    "games/synced",
    "selfplay",
    "training",
    "candidates",
    "coordination",
    "models",
    "standby",
)
SERVICE_FOLDERS = [*WRITTEN_FOLDERS, *("data/" + name for name in DATA_FOLDERS)]
VOLUMES = "/Volumes" if os.uname().sysname == "Darwin" else None


def read_lines(path: str) -> list[str]:
    try:
        with open(path, "rb") as stream:
            return [os.fsdecode(line.strip()) for line in stream]
    except OSError:
        return []


def list_folder(folder: str) -> list[os.DirEntry[str]]:
    try:
        return list(os.scandir(folder))
    except OSError:
        return []


def read_table(path: str) -> list[tuple[str, list[str]]]:
    """Returns the mount point and the options of each file system in a file like fstab."""
    rows = [[*line.split(), "", "", "", ""] for line in read_lines(path) if line[:1] != "#"]
    return [
        (re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), point), options.split(","))
        for _, point, kind, options, *_ in rows
        if kind not in ("swap", "ignore")
    ]


def declared() -> set[str]:
    """Returns the mount points of fstab and of enabled units, except those mounted by hand."""
    points = [
        point
        for point, options in read_table(FSTAB)
        if "noauto" not in options or "x-systemd.automount" in options
    ]
    folders = [one.path for one in list_folder(UNITS) if one.name.endswith((".wants", ".requires"))]
    for unit in (one.path for folder in folders for one in list_folder(folder)):
        if unit.endswith((".mount", ".automount")):
            settings = [line.partition("=") for line in read_lines(unit)]
            points += [value.strip() for key, _, value in settings if key.strip() == "Where"]
    return {os.path.normpath(point) for point in points if point.startswith("/")} - {"/"}


def unmounted() -> list[str]:
    """Returns the declared mount points that have no file system. An automount counts as one."""
    mounted = {point for point, _ in read_table(MOUNT_TABLE)}
    points = {os.path.realpath(point) for point in declared() - mounted} - mounted
    # macOS has no such table. Elsewhere, `ismount` would miss a bind mount, and may hang.
    return sorted(point for point in points if mounted or not os.path.ismount(point))


def contains(outer: str, inner: str) -> bool:
    return (inner + "/").startswith(outer.rstrip("/") + "/")


def is_exempt(*names: str) -> bool:
    """Tells whether the team has exempted a folder by any of its names. It touches no folder."""
    listed = [os.path.normpath(line) for line in read_lines(EXEMPT) if line.startswith("/")]
    return any(contains(outer, name) for outer in listed for name in names)


def absent_volume(place: str) -> str | None:
    """Returns the Mac's volume on which a resolved path lies, if that volume is not mounted."""
    if not VOLUMES or not place.startswith(VOLUMES + "/"):
        return None
    point = os.path.join(VOLUMES, os.path.relpath(place, VOLUMES).partition("/")[0])
    try:
        # A crash can leave the mount point behind as a plain folder.
        return point if os.stat(point).st_dev == os.stat(VOLUMES).st_dev else None
    except OSError as error:
        return point if isinstance(error, FileNotFoundError) else None


def missing(folders: Iterable[str]) -> list[str]:
    """Returns the unmounted mount points on which these folders lie, also through links."""
    points = unmounted()
    real = {folder: os.path.realpath(folder) for folder in folders} if points or VOLUMES else {}
    places = [place for folder, place in real.items() if not is_exempt(folder, place)]
    found = {point for point in points if any(contains(point, place) for place in places)}
    return sorted(found.union(filter(None, map(absent_volume, places))))


def awaited(service: str) -> list[str]:
    """Returns the unmounted mount points of an ai-service folder, and those in its data."""
    if VOLUMES:
        # A Mac mounts its volumes only at a login, so an archive must not hold a start.
        return missing([service, *(os.path.join(service, name) for name in SERVICE_FOLDERS)])
    points = unmounted()
    if not points:
        return []
    folders = [os.path.join(service, name) for name in WRITTEN_FOLDERS]
    links = [one.path for folder in folders for one in list_folder(folder) if one.is_symlink()]
    inner = [
        point for point in points if any(contains(os.path.realpath(one), point) for one in folders)
    ]
    return missing([service, *folders, *links, *inner])


def why_wait(service: str) -> str | None:
    """Returns why no program may start in an ai-service folder yet, or None if one may."""
    points = awaited(service)
    verb = "is" if len(points) == 1 else "are"
    return f"{' and '.join(points)} {verb} not mounted" if points else None


def log_wait(why: str) -> None:
    import contextlib

    with contextlib.suppress(OSError):
        hint = f"to start without an optional mount, add its path to {EXEMPT}"
        os.write(2, os.fsencode(f"p2p-fleet: waiting, because {why}; {hint}\n"))


def wait_for_mounts(service: str, report: Callable[[str], None] = log_wait) -> None:
    """Waits without a time limit, and reports each new reason once."""
    reported = None
    while why := why_wait(service):
        if why != reported:
            report(why)
        reported = why
        time.sleep(1)
