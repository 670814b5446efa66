"""
Keeps the manifest, which lists the files of the confirmed copy, each with its hash and with when
the leader gave it out. `objects/` has a hard link for each hash, so later arrivals do not change
that copy.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import time
from typing import Any, Iterable, NamedTuple

from copies.copy_host import log
from copies.copy_landing import is_database
from copies.copy_receipts import stamp_of
from copies.copy_room import CAP_PERCENT, room_below_cap
from copies.standby_retention import GAMES, large_deletion
from copies.standby_store import (
    Store,
    files_in,
    hash_of,
    is_emptied,
    link_or_copy,
    remove,
    replace_with_link,
    sync,
)
from copies.standby_trash import PREVIOUS, Trash
from forwarder.transfers import data_marks
from forwarder.transfers.transfer_listing import Entry, Patterns

MAX_DELETED = 5000


class Item(NamedTuple):
    sha256: str
    # These are the size and time of the file that was hashed.
    stamp: str | None
    # This is the latest list of a leader in which this version was current.
    term: int
    order: int


class Manifest:
    """Reads and edits a store's manifest. Use it only with the store's lock."""

    def __init__(self, store: Store) -> None:
        self._store, self._file = store, store.folder + "/manifest.json"
        self._objects = store.folder + "/objects"
        stored = data_marks.read(self._file)
        # These are the source, the term and the time of the pass that has confirmed it.
        self.head: dict[str, Any] = {key: stored.get(key) for key in ("source", "term", "at")}
        self.files = {
            path: Item(*(one[key] for key in Item._fields))
            for path, one in stored.get("files", {}).items()
        }
        # These are paths that a leader has had and deleted, the latest at the end.
        self.deleted: list[str] = stored.get("deleted", [])
        # This says, by path, why the copy lacks the leader's version.
        self.older: dict[str, str] = stored.get("older", {})
        # The source took its ratings over from an earlier leader.
        self.has_inherited: bool = stored.get("hasInherited", False)
        # These are the paths whose versions here are of data that the leader has lost or never had,
        # and whether a person has accepted that. Whatever replaces such a version also deletes it.
        self.lost: dict[str, bool] = stored.get("lost", {})
        self._dropped: dict[str, Item] = {}
        self._added: set[str] = set()

    @property
    def is_current(self) -> bool:
        """
        Tells whether the manifest describes the store's present copy. It does not for a copy made
        by 0.4.0, nor until the first pass of a term has ended.
        """
        confirmed = self._store.record.get("confirmed") or {}
        is_behind = (self.head["at"] or 0) < confirmed.get("at", 0)
        return self.head["term"] == self._store.term and not is_behind

    def object_of(self, item: Item) -> str:
        return os.path.join(self._objects, item.sha256)

    def add(self, path: str, file: str, given: tuple[int, int]) -> None:
        """Makes `file` the version of a path. It is hashed only if it has changed."""
        old, stamp = self.files.get(path), stamp_of(file)
        is_known = old is not None and old.stamp == stamp
        item = Item(old.sha256 if old and is_known else hash_of(file), stamp, *given)
        kept = self.object_of(item)
        if not is_known or not os.path.exists(kept):
            replace_with_link(file, kept)
        if old and old.sha256 != item.sha256:
            self._dropped[path] = old
        self.files[path] = item
        self._added.add(path)

    def delete(self, paths: Iterable[str]) -> None:
        known = set(self.deleted)
        for path in sorted(paths):
            arrived = os.path.join(self._store.latest, path)
            if path not in self.files and os.path.isfile(arrived):
                self.add(path, arrived, (self._store.term, 0))
            if path in self.files:
                self._dropped[path] = self.files.pop(path)
            if path not in known:
                self.deleted.append(path)

    def keep_dropped(self, lasting: Patterns, listed: list[Entry]) -> None:
        """Keeps what was replaced or deleted. `listed` has the files that the leader still has."""
        now, gone = time.time(), []
        with Trash(self._store).editing() as trash:
            for path, item in self._dropped.items():
                file = self.object_of(item)
                if not os.path.exists(file):
                    continue
                if path in self.files:
                    self._keep_previous(path, file)
                else:
                    remove(os.path.join(self._store.latest, path))
                if self._is_gone(path, file):
                    gone.append(trash.keep(path, file, item.sha256, lasting, now))
            unaccepted = [one for one in gone if not self.lost.get(one.path)]
            trash.set_unaccepted(large_deletion(unaccepted, listed), True)
            self._note_returns(trash)
        for path in {*self._dropped, *self._added}:
            self.lost.pop(path, None)
        self._dropped = {}

    def _is_gone(self, path: str, old: str) -> bool:
        """
        Tells whether the leader has deleted, lost or emptied a file. The team's programs replace a
        missing database of games with an empty one.
        """
        if path not in self.files or path in self.lost:
            return True
        return path.startswith(GAMES) and is_emptied(self.object_of(self.files[path]), old)

    def _note_returns(self, trash: Trash) -> None:
        """Ends the deletion of each kept file that the leader has again, also under a new name."""
        contents = {item.sha256: self.object_of(item) for item in self.files.values()}
        for kept in list(trash.files):
            file, duplicate = trash.place(kept.file), contents.get(kept.sha256)
            current = self.files.get(kept.path) if kept.path in self._added else None
            if current and current.sha256 == kept.sha256:
                trash.discard([kept], "the leader has it again")
            elif duplicate and os.path.exists(duplicate):
                trash.set_unaccepted([kept], False)
                if not os.path.samefile(duplicate, file) and self._store.has_hard_links():
                    replace_with_link(duplicate, file)
            elif current and kept.unaccepted and not is_database(file):
                # A promotion may remove a champion for a moment. A new database may lack rows.
                trash.set_unaccepted([kept], False)

    def save(self) -> None:
        """Writes the list, and removes the contents that it lacks. Call `keep_dropped` first."""
        self.deleted = [path for path in self.deleted if path not in self.files][-MAX_DELETED:]
        os.makedirs(self._objects, exist_ok=True)
        sync(self._objects)
        files = {path: item._asdict() for path, item in self.files.items()}
        more = {"deleted": self.deleted, "older": self.older, "hasInherited": self.has_inherited}
        data_marks.write(self._file, {**self.head, "files": files, "lost": self.lost, **more})
        for name in set(os.listdir(self._objects)) - {one.sha256 for one in self.files.values()}:
            remove(os.path.join(self._objects, name))

    def _keep_previous(self, path: str, file: str) -> None:
        """Keeps a replaced version, unless that adds to a disk above the cap."""
        if is_database(file):
            return
        previous = os.path.join(self._store.folder, PREVIOUS, path)
        if not os.path.exists(previous) and room_below_cap(previous) < 0:
            log(f"{path}: its previous version is not kept: the disk is over {CAP_PERCENT} % full")
            return
        remove(previous)
        link_or_copy(file, previous)

    def adopt_store(self, databases: Patterns) -> None:
        """Lists whatever has arrived, for a store without a current manifest."""
        store, known = self._store, dict(self.files)
        for path in files_in(store.latest):
            file = os.path.join(store.latest, path)
            is_listed = path in known and known[path].stamp == stamp_of(file)
            if not is_listed and not databases.matches(path):
                self.add(path, file, (store.term, 0))
        for path, database in store.databases().items():
            with contextlib.suppress(FileNotFoundError):
                self.add(path, store.current(path), (database.term, 0))

    def give_up_files(self) -> None:
        """
        Removes the store's links to the files. After a restore the files are the leader's, which
        may write to them.
        """
        for folder in (self._objects, self._store.latest):
            shutil.rmtree(folder, ignore_errors=True)
