"""Finds and removes the store's spare copies: files of which this host has a successor."""

from __future__ import annotations

import contextlib
import glob
import os
from typing import Iterator, NamedTuple

from copies.copy_landing import require_whole
from copies.copy_receipts import stamp_of
from copies.copy_rules import Problem
from copies.standby_holding import may_replace
from copies.standby_retention import TRAINING_FILES
from copies.standby_store import Store, files_in, remove

PREVIOUS, REPLACED, MOVES = "previous", "replaced", "moves"


class Spare(NamedTuple):
    file: str
    # This is the file in use, if the spare one is its second copy from a move.
    original: str | None = None

    def give_up(self) -> None:
        """Frees its room. A hard link takes none, and still outlasts the loop's next export."""
        remove(self.file)
        if self.original:
            with contextlib.suppress(OSError):
                os.link(self.original, self.file)


def is_succeeded(file: str, successor: str) -> bool:
    """Tells whether `successor` counts as a copy. A file in use may be half written, or vanish."""
    try:
        require_whole(successor, successor)
        return may_replace(file, successor)
    except (OSError, Problem):
        return False


def is_spare_previous(store: Store, path: str) -> bool:
    """Tells whether a path's previous version has a successor. A restore has moved that one."""
    places = [store.service, *folders_in(store, MOVES)] if store.is_spent else [store.latest]
    file = os.path.join(store.folder, PREVIOUS, path)
    return any(is_succeeded(file, os.path.join(place, path)) for place in places)


def folders_in(store: Store, name: str) -> list[str]:
    return sorted(glob.glob(f"{glob.escape(store.folder)}/{name}/*"))


def succeeded_training_files(store: Store, name: str) -> Iterator[tuple[str, str]]:
    """Yields each training file that restores have kept there, with its successor in use."""
    for folder in folders_in(store, name):
        for path in sorted(files_in(folder)):
            file, own = os.path.join(folder, path), os.path.join(store.service, path)
            if path.startswith(TRAINING_FILES) and is_succeeded(file, own):
                yield file, own


def spares(store: Store) -> Iterator[Spare]:
    """Yields the spare copies, the least useful first."""
    for file, own in succeeded_training_files(store, REPLACED):
        # The restore's report has named a file that looks newer, and a person decides about it.
        if os.path.getmtime(file) <= os.path.getmtime(own):
            yield Spare(file)
    for path in sorted(files_in(os.path.join(store.folder, PREVIOUS))):
        if is_spare_previous(store, path):
            yield Spare(os.path.join(store.folder, PREVIOUS, path))
    for file, own in succeeded_training_files(store, MOVES):
        if not os.path.samefile(file, own):
            yield Spare(file, own if stamp_of(file) == stamp_of(own) else None)
