"""
The manifest lists the files of the confirmed copy, each with its hash and with when the leader
gave it out. `objects/` has a hard link for each hash, so later arrivals do not change that copy.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import shutil
from typing import Any, Iterable, NamedTuple

from copies.copy_host import log
from copies.copy_landing import is_database
from copies.copy_receipts import stamp_of
from copies.copy_room import CAP_PERCENT, room_below_cap
from copies.standby_store import Store, link_or_copy, sync
from forwarder.transfers import data_marks
from forwarder.transfers.transfer_listing import COMPANIONS, Patterns

MAX_DELETED = 5000


class Item(NamedTuple):
    sha256: str
    # The size and time of the file that was hashed.
    stamp: str | None
    # The latest list of a leader in which this version was current.
    term: int
    order: int


def hash_of(path: str) -> str:
    digest = hashlib.sha256()
    with open(path, "rb") as stream:
        while block := stream.read(1 << 20):
            digest.update(block)
    return digest.hexdigest()


class Manifest:
    """Use it only with the store's lock."""

    def __init__(self, store: Store) -> None:
        self._store, self._file = store, store.folder + "/manifest.json"
        self._objects = store.folder + "/objects"
        stored = data_marks.read(self._file)
        # The source, the term and the time of the pass that has confirmed it.
        self.head: dict[str, Any] = {key: stored.get(key) for key in ("source", "term", "at")}
        self.files = {
            path: Item(*(one[key] for key in Item._fields))
            for path, one in stored.get("files", {}).items()
        }
        # Paths that a leader has had and deleted, the latest at the end.
        self.deleted: list[str] = stored.get("deleted", [])
        # By path: why the copy lacks the leader's version.
        self.older: dict[str, str] = stored.get("older", {})
        # The source took its ratings over from an earlier leader.
        self.has_inherited: bool = stored.get("hasInherited", False)
        self._dropped: dict[str, Item] = {}

    @property
    def is_current(self) -> bool:
        """False for a copy of 0.4.0, and until the first pass of a term has ended."""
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
            remove(kept + ".new")
            link_or_copy(file, kept + ".new")
            os.replace(kept + ".new", kept)
            # A rename between two links of one file leaves both.
            remove(kept + ".new")
        if old and old.sha256 != item.sha256:
            self._dropped[path] = old
        self.files[path] = item

    def delete(self, paths: Iterable[str]) -> None:
        for path in sorted(set(paths) - set(self.deleted)):
            if path in self.files:
                self._dropped[path] = self.files.pop(path)
            self.deleted.append(path)

    def save(self) -> None:
        """Also keeps the previous version of all but databases, and removes what nothing lists."""
        for path, item in self._dropped.items():
            self._keep_previous(path, self.object_of(item))
        self.deleted = [path for path in self.deleted if path not in self.files][-MAX_DELETED:]
        os.makedirs(self._objects, exist_ok=True)
        sync(self._objects)
        files = {path: item._asdict() for path, item in self.files.items()}
        more = {"deleted": self.deleted, "older": self.older, "hasInherited": self.has_inherited}
        data_marks.write(self._file, {**self.head, "files": files, **more})
        for path in set(self._dropped) - set(self.files):
            remove(os.path.join(self._store.latest, path))
        self._dropped = {}
        for name in set(os.listdir(self._objects)) - {one.sha256 for one in self.files.values()}:
            remove(os.path.join(self._objects, name))

    def _keep_previous(self, path: str, file: str) -> None:
        """Keeps a replaced or deleted version, unless that adds to a disk above the cap."""
        if not os.path.exists(file) or is_database(file):
            return
        previous = os.path.join(self._store.folder, "previous", path)
        if path in self.files and not os.path.exists(previous) and room_below_cap(previous) < 0:
            log(f"{path}: its previous version is not kept: the disk is over {CAP_PERCENT} % full")
            return
        remove(previous)
        link_or_copy(file, previous)

    def adopt_store(self, databases: Patterns) -> None:
        """Lists whatever has arrived, for a store without a current manifest."""
        store, known = self._store, dict(self.files)
        for folder, _, names in os.walk(store.latest):
            for name in names:
                file = os.path.join(folder, name)
                path = os.path.relpath(file, store.latest)
                # A log is left by somebody who has looked at a database here.
                if "/." in path or name.endswith(COMPANIONS) or databases.matches(path):
                    continue
                if path not in known or known[path].stamp != stamp_of(file):
                    self.add(path, file, (store.term, 0))
        for path, database in store.databases().items():
            with contextlib.suppress(FileNotFoundError):
                self.add(path, store.current(path), (database.term, 0))

    def give_up_files(self) -> None:
        """After a restore the files are the leader's, which may write to them."""
        for folder in (self._objects, self._store.latest):
            shutil.rmtree(folder, ignore_errors=True)


def remove(path: str) -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)
