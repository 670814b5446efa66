"""
Finds redundant ("spare") backups on the standby, which are removed first when disk space is short.
A backup is spare if this host also has a valid newer or identical version. Backups are in
`previous/` (prior versions), `replaced/` (overwritten by a restore) and `moves/` (leader changes).
Example: `previous/` has last week's model, and `latest/` an intact successor of similar size, so
the old one is spare. It is not if the successor is truncated.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import contextlib
import glob
import os
from typing import Iterator, NamedTuple

from copies.copy_landing import require_intact
from copies.copy_receipts import stamp_of
from copies.copy_rules import CopyError
from copies.standby_content import may_replace
from copies.standby_retention import TRAINING_FILES
from copies.standby_store import Store, files_in, remove

PREVIOUS, REPLACED, MOVES = "previous", "replaced", "moves"


class Spare(NamedTuple):
    file: str
    original: str | None = None  # The live file to which the backup is identical, if any.

    def discard(self) -> None:
        """Removes the backup, and replaces it with a hard link to `original` if that is set."""
        remove(self.file)
        if self.original:
            with contextlib.suppress(OSError):
                os.link(self.original, self.file)


def has_replacement(file: str, successor: str) -> bool:
    """Tells whether `successor` can replace `file`. A live file may be half written, or vanish."""
    try:
        require_intact(successor, successor)
        return may_replace(file, successor)
    except (OSError, CopyError):
        return False


def is_spare_previous(store: Store, path: str) -> bool:
    """Tells whether a file in `previous/` has a valid newer version, replicated or restored."""
    folders = [store.service, *folders_in(store, MOVES)] if store.is_restored else [store.latest]
    file = os.path.join(store.folder, PREVIOUS, path)
    return any(has_replacement(file, os.path.join(folder, path)) for folder in folders)


def folders_in(store: Store, name: str) -> list[str]:
    return sorted(glob.glob(f"{glob.escape(store.folder)}/{name}/*"))


def spare_training_files(store: Store, name: str) -> Iterator[tuple[str, str]]:
    """Yields each spare training file in a folder of the store, with its live successor."""
    for folder in folders_in(store, name):
        for path in sorted(files_in(folder)):
            file, live = os.path.join(folder, path), os.path.join(store.service, path)
            if path.startswith(TRAINING_FILES) and has_replacement(file, live):
                yield file, live


def spares(store: Store) -> Iterator[Spare]:
    """Yields the spare copies, the least useful first."""
    for file, live in spare_training_files(store, REPLACED):
        # A replaced file that is newer than the live one is left for an operator to judge.
        if os.path.getmtime(file) <= os.path.getmtime(live):
            yield Spare(file)
    for path in sorted(files_in(os.path.join(store.folder, PREVIOUS))):
        if is_spare_previous(store, path):
            yield Spare(os.path.join(store.folder, PREVIOUS, path))
    for file, live in spare_training_files(store, MOVES):
        if not os.path.samefile(file, live):
            yield Spare(file, live if stamp_of(file) == stamp_of(live) else None)
