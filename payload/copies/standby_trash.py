"""
Retains the files that the leader has deleted, as `deleted/TIME/PATH` on the standby (backup host).
`deleted.json` is their index, and standby_retention.py decides when they expire. A file that is
marked `unaccepted` does not expire until an operator has accepted its deletion.
Example: the disk reaches its cap, and the trash has a training file and a champion. The training
file is purged early if that makes enough room. The champion never is.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import collections
import contextlib
import os
import time
from typing import Iterable, Iterator

from copies import standby_retention as retention
from copies.copy_host import log
from copies.copy_rules import DAY
from copies.copy_staging import locked
from copies.standby_retention import RetainedFile
from copies.standby_spares import PREVIOUS, Spare, is_spare_previous, spares
from copies.standby_store import Store, files_in, hash_of, remove, replace_with_link
from forwarder import atomic
from forwarder.transfers import data_marks
from forwarder.transfers.transfer_listing import COMPANIONS, Patterns

DELETED, INDEX = "deleted", "deleted.json"


class Trash:
    """Manages the retained files. It has its own lock, so other jobs can purge during a sync."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self.files = self._existing(self._read_index())
        self._purged: dict[str, float] = {}  # When each path was purged; `editing` loads it.

    def path_of(self, *names: str) -> str:
        return os.path.join(self._store.folder, *names)

    def _read_index(self) -> list[RetainedFile]:
        try:
            listed = data_marks.read(self.path_of(INDEX))["files"]
            return [RetainedFile(*(one[key] for key in RetainedFile._fields)) for one in listed]
        except (KeyError, TypeError):
            return []

    def _existing(self, files: list[RetainedFile]) -> list[RetainedFile]:
        """Leaves out the files that a person has removed."""
        return [one for one in files if os.path.exists(self.path_of(one.file))]

    @contextlib.contextmanager
    def editing(self) -> Iterator[Trash]:
        """Locks and reloads the index, and saves it at the end if it has changed."""
        with locked(self.path_of(".deleted.lock")):
            listed = self._read_index()
            purged = data_marks.read(self.path_of(INDEX)).get("purged", {})
            self.files, self._purged = self._existing(listed), dict(purged)
            yield self
            if (self.files, self._purged) != (listed, purged):
                files = [one._asdict() for one in self.files]
                data_marks.write(self.path_of(INDEX), {"files": files, "purged": self._purged})

    def keep(
        self, path: str, source: str, sha256: str, permanent: Patterns, now: float
    ) -> RetainedFile:
        """Retains `source` as the deleted `path`. `permanent` matches irreplaceable databases."""
        duplicates = [one for one in self.files if one.sha256 == sha256]
        name = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(now))
        while os.path.lexists(self.path_of(DELETED, name, path)):
            name += "+"
        file = os.path.join(DELETED, name, path)
        replace_with_link(
            self.path_of(duplicates[0].file) if duplicates else source, self.path_of(file)
        )
        atomic.flush_name(self.path_of(file))
        log(f"{path}: the leader no longer has it; it is kept as {self.path_of(file)}")
        return self._add(path, file, sha256, permanent, now)

    def _add(
        self, path: str, file: str, sha256: str, permanent: Patterns, now: float
    ) -> RetainedFile:
        info = os.stat(self.path_of(file))
        irreplaceable = permanent.matches(path) or retention.is_game_or_champion(path)
        retained = RetainedFile(
            path, file, sha256, info.st_size, info.st_mtime, now, irreplaceable, False
        )
        self.files.append(retained)
        return retained

    def adopt(self, current: Iterable[str], permanent: Patterns) -> None:
        """Indexes unlisted files, including deleted ones that version 0.5.0 left in `previous/`."""
        now, listed = time.time(), {one.file for one in self.files}
        for name in files_in(self.path_of(DELETED)):
            file, path = os.path.join(DELETED, name), name.partition("/")[2]
            if path and file not in listed:
                retained = self._add(path, file, hash_of(self.path_of(file)), permanent, now)
                self.set_unaccepted([retained], retained.irreplaceable)
        known = {*current, *(one.path for one in self.files)}
        for path in sorted(set(files_in(self.path_of(PREVIOUS))) - known):
            previous = self.path_of(PREVIOUS, path)
            self.keep(path, previous, hash_of(previous), permanent, now)

    def set_unaccepted(self, files: Iterable[RetainedFile], unaccepted: bool) -> None:
        names = {one.file for one in files}
        self.files = [
            one._replace(unaccepted=unaccepted) if one.file in names else one for one in self.files
        ]

    def expire(self, days: int) -> None:
        expiry = time.time() - days * DAY
        expired = [one for one in self.files if retention.may_discard(one, expiry=expiry)]
        self.discard(expired, f"{days} days are over")
        self._purged = {path: at for path, at in self._purged.items() if at >= expiry}

    def discard(self, files: list[RetainedFile], reason: str) -> None:
        for file in self._paths_to_remove(files):
            # Opening a database to inspect it leaves a -wal and a -shm file.
            for suffix in (*COMPANIONS, ""):
                remove(file + suffix)
            with contextlib.suppress(OSError):
                os.removedirs(os.path.dirname(file))
        for one in files:
            self.files.remove(one)
            log(f"{one.file} is no longer kept: {reason}")

    def _paths_to_remove(self, files: list[RetainedFile]) -> list[str]:
        """Returns these files' paths, and those of previous versions that expire with them."""
        paths = {one.path for one in files} - {one.path for one in set(self.files) - set(files)}
        expiring = [path for path in paths if not is_spare_previous(self._store, path)]
        previous = filter(os.path.exists, (self.path_of(PREVIOUS, path) for path in expiring))
        return [*previous, *(self.path_of(one.file) for one in files)]

    def free_space(self, needed: int, is_at_cap: bool = True) -> None:
        """
        Frees `needed` bytes, or nothing if that is impossible. Redundant backups are removed first.
        Retained files are removed only if the disk is at its usage cap (`is_at_cap`). Nothing is
        removed while the leader has lost data.
        """
        if self._store.has_loss:
            return
        with self.editing():
            spare: list[Spare] = []
            for copy in spares(self._store):
                spare.append(copy)
                if bytes_freed(one.file for one in spare) >= needed:
                    break
            needed -= bytes_freed(one.file for one in spare)
            chosen: list[RetainedFile] = []
            for group in retention.purgeable(self.files) if is_at_cap else []:
                if needed > 0 and (freed := bytes_freed(self._paths_to_remove(group))):
                    chosen += group
                    needed -= freed
            if needed <= 0:
                for copy in spare:
                    copy.discard()
                self.discard(chosen, "the disk is at its cap")
                self._purged.update((one.path, time.time()) for one in chosen)


def bytes_freed(files: Iterable[str]) -> int:
    """Returns the bytes that removing these files frees, given their other hard links."""
    links: collections.Counter[tuple[int, int, int]] = collections.Counter()
    for file in files:
        with contextlib.suppress(FileNotFoundError):
            info = os.lstat(file)
            links[info.st_ino, info.st_nlink, info.st_size] += 1
    return sum(size for (_, total, size), count in links.items() if count >= total)
