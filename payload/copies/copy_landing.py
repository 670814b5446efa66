"""
A download has arrived in a temporary folder. This checks it and its destination, and renames it
into place, so that readers see either the old file or the whole new one.
Example: a new `games.db` arrives while a program has the old one open. The download is refused, and
a later sync tries again.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import stat
import threading
import time
import zipfile

from copies.copy_rules import CopyError
from copies.open_files import is_open
from forwarder import atomic
from forwarder.transfers.rating_counts import open_database
from forwarder.transfers.rsync_command import Access
from forwarder.transfers.rsync_links import is_within
from forwarder.transfers.transfer_listing import COMPANIONS, SQLITE_HEADER, Entry, log_of

PROTECTED = ("models", "data/training", "data/models")
ARCHIVES, ZIP_HEADER = (".pth", ".npz"), b"PK\x03\x04"

# Serialize database access: closing any descriptor of a file drops the process's POSIX locks on it.
_database_lock = threading.Lock()


def destination(access: Access, target_folder: str | None, path: str) -> str:
    """
    Returns the real path at which a copy is stored. Raises CopyError if a symbolic link leads to a
    forbidden folder. `target_folder` is INTO/NODE for a worker's file.
    """
    full = os.path.join(access.service, target_folder or "", path)
    folder = os.path.realpath(os.path.dirname(full))
    if not access.allows(os.path.dirname(full)):
        raise CopyError("error", "its folder here is behind a link that is not followed")
    if target_folder:
        into, node = os.path.split(os.path.join(access.service, target_folder))
        if folder != os.path.dirname(os.path.join(os.path.realpath(into), node, path)):
            raise CopyError("error", f"there is a link in {target_folder}")
        for name in PROTECTED:
            if is_within(folder, os.path.realpath(os.path.join(access.service, name))):
                raise CopyError(
                    "error", f"{target_folder} leads into {name}, where no worker may write"
                )
    return os.path.join(folder, os.path.basename(path))


def is_database(path: str) -> bool:
    if not os.path.isfile(path):
        return False
    with open(path, "rb") as stream:
        return stream.read(len(SQLITE_HEADER)) == SQLITE_HEADER


def require_intact(file: str, path: str) -> None:
    """Raises CopyError if `file` is a truncated model or training file."""
    if not path.endswith(ARCHIVES):
        return
    with open(file, "rb") as stream:
        header = stream.read(len(ZIP_HEADER))
    if not header:
        raise CopyError("damaged", "it is empty, and replaces nothing")
    # Models in PyTorch's older format are not ZIP archives, and cannot be checked.
    if ZIP_HEADER.startswith(header):
        try:
            zipfile.ZipFile(file).close()
        except (zipfile.BadZipFile, NotImplementedError, ValueError, OSError) as error:
            raise CopyError(
                "damaged", "it is an incomplete archive, and replaces nothing"
            ) from error


def require_closed(target: str) -> None:
    if is_open(target):
        raise CopyError("open", "the database is open here, and is not replaced until it is closed")


def land(temp_path: str, target: str, entry: Entry, max_bytes: int) -> int:
    """Checks a download, and renames it to `target`. Returns its size. Raises CopyError."""
    info = os.lstat(temp_path) if os.path.lexists(temp_path) else None
    if info is None or not stat.S_ISREG(info.st_mode):
        raise CopyError("error", "the source sent no regular file")
    if info.st_size > max_bytes or (not entry.is_database and info.st_size != entry.size):
        raise CopyError("error", f"the source announced {entry.size} bytes and sent {info.st_size}")
    with _database_lock:
        if is_database(temp_path) != entry.is_database:
            raise CopyError("error", "the source sent another kind of file than it announced")
    os.chmod(temp_path, 0o644)
    os.utime(temp_path, (time.time(), max(0.0, min(entry.modified, time.time()))))
    atomic.flush(temp_path)
    with _database_lock:
        if entry.is_database or is_database(target):
            replace_database(temp_path, target)
        else:
            os.replace(temp_path, target)
    atomic.flush_name(target)
    return info.st_size


def replace_database(temp_path: str, target: str) -> None:
    """Replaces a closed database, and removes its old WAL and journal. Raises CopyError."""
    with contextlib.ExitStack() as stack:
        if os.path.isfile(target):
            require_closed(target)
            if pending_logs(target):
                recover(target)
            try:
                # The lock also detects other users' SQLite connections, and blocks new ones.
                fcntl.lockf(stack.enter_context(open(target, "r+b")), fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError as error:
                raise CopyError("open", "the database is in use here") from error
        for path in pending_logs(target):
            raise CopyError("open", f"an old {os.path.basename(path)} is in the way; remove it")
        # SQLite would apply the old WAL or journal to the new file, and so corrupt it.
        for suffix in COMPANIONS:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(target + suffix)
        os.replace(temp_path, target)


def pending_logs(database: str) -> list[str]:
    """Lists WAL and journal files with pending changes. A finished journal is empty or zeroed."""
    found = [database + "-wal"] if log_of(database) else []
    with contextlib.suppress(FileNotFoundError), open(database + "-journal", "rb") as journal:
        if any(journal.read(8)):
            found.append(database + "-journal")
    return found


def recover(database: str) -> None:
    """Has SQLite apply the log that a killed program left, so that the file is self-contained."""
    import sqlite3

    # Errors are ignored, because replace_database reports any log that remains.
    with contextlib.suppress(sqlite3.Error), open_database(database, "mode=rw", 0) as connection:
        connection.execute("PRAGMA page_count")
        connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
