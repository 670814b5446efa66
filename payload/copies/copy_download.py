"""
Downloads a file from another node to a temporary path, and verifies it. The source may be writing
to that file, or may have a damaged one.
Example: a database changes between its listing and its download, so this asks again for a snapshot.
A truncated model is refused, and not fetched again until it changes.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import contextlib
import os

from copies import copy_landing as landing
from copies.copy_host import Host
from copies.copy_rules import CopyError
from copies.copy_source import Source
from copies.copy_staging import staging
from forwarder.transfers.rsync_command import FOR_STANDBY
from forwarder.transfers.transfer_listing import Entry

# No file has this version, so a request for it makes the source take a snapshot.
FORCE_SNAPSHOT = "+"


class Downloader:
    def __init__(self, host: Host, source: Source, is_for_standby: bool) -> None:
        self._host, self._source, self._is_for_standby = host, source, is_for_standby
        # For each damaged download, remember the version and the error by path.
        self._damaged: dict[str, tuple[str, str]] = {}

    def require_available(self, entry: Entry) -> None:
        """Raises CopyError if a file is still being written, or this version is known to be bad."""
        if not entry.is_quiet and not entry.is_database:
            raise CopyError("changing", "it is still being written at the source")
        version, error = self._damaged.get(entry.path, (None, None))
        if error and version == entry.version:
            raise CopyError("damaged", error)

    def has_same_checksum(self, entry: Entry, local: str) -> bool:
        """Compares a local file with the source's. A database that changes meanwhile differs."""
        with staging(self._host.state, self._host.state) as folder:
            try:
                return self._source.has_same(self._request(entry), local, folder)
            except CopyError as error:
                if entry.is_database and error.kind in ("changing", "size"):
                    return False
                raise

    def download(self, entry: Entry, max_bytes: int, temp_path: str, target: str) -> None:
        """Downloads a file to `temp_path`. A database travels as a delta against `target`."""
        if entry.is_database and os.path.isfile(target) and not os.path.islink(target):
            # The link is safe, because rsync writes a new file and renames it to `temp_path`.
            with contextlib.suppress(OSError):
                os.link(target, temp_path)
        # Create the file first, or rsync would create a folder if the source sent several files.
        os.close(os.open(temp_path, os.O_RDONLY | os.O_CREAT, 0o600))
        try:
            self._source.fetch(self._request(entry), max_bytes, temp_path)
        except CopyError as error:
            if not entry.is_database or error.kind != "changing":
                raise
            snapshot = entry._replace(version=FORCE_SNAPSHOT)
            self._source.fetch(self._request(snapshot), max_bytes, temp_path)

    def verify(self, entry: Entry, temp_path: str) -> None:
        """Raises CopyError for a truncated archive, and remembers not to download it again."""
        # copy_landing.land rejects a symbolic link or a missing file with a more precise error.
        if os.path.islink(temp_path) or not os.path.exists(temp_path):
            return
        try:
            if os.path.getsize(temp_path) == entry.size:
                landing.require_intact(temp_path, entry.path)
        except CopyError as error:
            self._damaged[entry.path] = entry.version, str(error)
            raise

    def _request(self, entry: Entry) -> Entry:
        """Flags a standby's database request, which has its own queue and limit at the source."""
        prefix = FOR_STANDBY if self._is_for_standby and entry.is_database else ""
        return entry._replace(version=prefix + entry.version)
