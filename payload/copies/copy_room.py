"""Decides how full a copy may make a disk, and reserves that room among the host's processes."""

from __future__ import annotations

import contextlib
import enum
import fcntl
import os
import shutil
from typing import Iterator

from copies.copy_host import DISK_VARIABLE, Host
from copies.copy_rules import Problem, size_text
from copies.copy_staging import locked
from copies.standby_spares import MOVES, REPLACED
from copies.standby_store import STORE, Store, files_in
from copies.standby_trash import DELETED, Trash, bytes_freed

# components/ringrift/cleanUp.ts has the same figures.
CLEAN_UP_PERCENT, CAP_PERCENT = 88, 85
# The standby's databases leave this much free for the daemon's writes, or 5 % of a smaller disk.
RESERVE = 1 << 30
# A file system that does not report its size counts as an empty one of this size.
UNKNOWN_BYTES = 1 << 60
# A reservation is an empty, locked file named reserved-LIMIT-BYTES-KEY in the state folder.
RESERVATION = "reserved-"


class Limit(enum.Enum):
    """Names what limits a file's use of the disk."""

    # The standby's small databases need only free bytes.
    FREE_SPACE = enum.auto()
    # Champions, and the rescue of a worker's files, stop where the daemon gives a node no work.
    TEAM = enum.auto()
    # All other files stop there too, and at CAP_PERCENT at the latest.
    CAP = enum.auto()
    # What the standby stores, and the snapshots for it, stop at CAP_PERCENT and nowhere else.
    STANDBY = enum.auto()


def nearest_existing(path: str) -> str:
    while not os.path.exists(path):
        path = os.path.dirname(path)
    return path


def disk_usage(path: str) -> tuple[int, int, int]:
    """Returns the total, used and available bytes of the disk on which a path would be made."""
    usage = shutil.disk_usage(nearest_existing(path))
    if usage.total <= 0 or usage.free < 0:
        return UNKNOWN_BYTES, 0, UNKNOWN_BYTES
    return usage.total, usage.used, usage.free


def room_below_cap(path: str) -> int:
    """Returns the bytes left below the cap. Reserved blocks count as used, as for the clean-up."""
    total, _, available = disk_usage(path)
    return total * CAP_PERCENT // 100 - (total - available)


def bounds(host: Host, path: str, limit: Limit) -> Iterator[tuple[int, str]]:
    """Yields each bound on the bytes at a path, with what a larger file would do."""
    total, used, available = disk_usage(path)
    disk = f"the disk of {host.name}"
    if limit is Limit.FREE_SPACE:
        kept = min(RESERVE, total // 20)
        yield available - kept, f"leave less than {size_text(kept)} free on {disk}; free some space"
        return
    if limit is not Limit.TEAM:
        yield (
            room_below_cap(path),
            f"take {disk} from {100 * (total - available) // total} % past the cap of"
            f" {CAP_PERCENT} %, and the daemon deletes games from {CLEAN_UP_PERCENT} %;"
            " free some space",
        )
    if limit is Limit.STANDBY:
        return
    # For this limit, the daemon does not count reserved blocks.
    percent, used_percent = host.disk_percent(), 100 * used // total
    may_raise = max(percent, used_percent) < CAP_PERCENT
    yield (
        min(available, total * percent // 100 - used - 1),
        f"take {disk} from {used_percent} % to the limit of {percent} %; free some space"
        + (f", or raise {DISK_VARIABLE} to at most {CAP_PERCENT}" if may_raise else ""),
    )


def make_room(host: Host, path: str, limit: Limit, needed: int) -> dict[str, int]:
    """
    Discards spare copies and kept training files, if that makes `needed` bytes fit at a path.
    Returns, by folder of the store, the kept bytes that stay.
    """
    lacking = needed - min(room for room, _ in bounds(host, path, limit))
    if lacking <= 0:
        return {}
    store = Store(host.access().service)
    if (
        not os.path.isdir(store.folder)
        or os.stat(store.folder).st_dev != os.stat(nearest_existing(path)).st_dev
    ):
        return {}
    trash = Trash(store)
    # A team's limit that equals the cap is one byte stricter, because it must not be reached.
    is_at_cap = lacking - 1 <= needed - room_below_cap(path)
    # A standby keeps to the cap alone. Once it leads, the team's limit would keep games out.
    if is_at_cap or store.is_spent:
        trash.make_room(lacking, is_at_cap)
    kept = {DELETED: sum({one.sha256: one.size for one in trash.files}.values())}
    return {**kept, **{name: bytes_in(trash.place(name)) for name in (MOVES, REPLACED)}}


def bytes_in(folder: str) -> int:
    return bytes_freed(os.path.join(folder, path) for path in files_in(folder))


def passed_limit(host: Host, store: Store) -> int | None:
    """Returns the team's limit for jobs if the disk is over it only because of the store."""
    (total, used, _), percent = disk_usage(store.folder), host.disk_percent()
    excess = used - total * percent // 100
    return percent if 0 <= excess < bytes_in(store.folder) else None


def reserved_bytes(state: str, limit: Limit) -> int:
    """Sums up the reservations that count for a limit, and removes those of ended processes."""
    total = 0
    for name in os.listdir(state):
        if not name.startswith(RESERVATION):
            continue
        path, (_, kind, size, _) = os.path.join(state, name), name.split("-")
        with contextlib.suppress(FileNotFoundError), open(path, "rb") as reservation:
            try:
                fcntl.flock(reservation, fcntl.LOCK_EX | fcntl.LOCK_NB)
                os.unlink(path)
            except BlockingIOError:
                # A large file stays below the cap, so it must not hold up a small database.
                if limit is not Limit.FREE_SPACE or kind not in (
                    Limit.CAP.name,
                    Limit.STANDBY.name,
                ):
                    total += int(size)
    return total


@contextlib.contextmanager
def reserve(host: Host, path: str, limit: Limit, needed: int, spare: int = 0) -> Iterator[int]:
    """
    Reserves `needed` bytes at a path, and as many of `spare` more as fit. Yields the spare bytes
    that it got. Raises Problem if the needed ones do not fit.
    """
    with contextlib.ExitStack() as held:
        with locked(host.state + "/room.lock"):
            taken = reserved_bytes(host.state, limit) + needed
            kept = make_room(host, path, limit, taken)
            notes = [
                f"{STORE}/{name} keeps {size_text(size)}" for name, size in kept.items() if size
            ]
            hint = f" ({', '.join(notes)})" if notes else ""
            for room, consequence in bounds(host, path, limit):
                if room < taken:
                    raise Problem("disk", f"{size_text(needed)} more would {consequence}{hint}")
                spare = min(spare, room - taken)
            file = f"{host.state}/{RESERVATION}{limit.name}-{needed + spare}-{os.urandom(8).hex()}"
            fcntl.flock(held.enter_context(open(file, "wb")), fcntl.LOCK_EX)
            held.callback(os.unlink, file)
        yield spare
