"""Holds what the copies of the leader's data and of its games have in common."""

from __future__ import annotations

import os
from typing import Any, Iterable

from copies.copy_host import Host
from copies.copy_job import Job, Trouble
from copies.copy_receipts import stamp_of
from copies.copy_room import Limit, room_below_cap
from copies.copy_rules import Problem, Rule
from copies.copy_source import Listing, Source
from copies.copy_staging import staging
from copies.standby_delays import Delays
from copies.standby_manifest import Manifest
from copies.standby_retention import expendable
from copies.standby_store import LATEST, STORE, Store, files_in, remove, replace_with_link
from copies.standby_trash import Trash
from forwarder.transfers.rsync_command import Access
from forwarder.transfers.transfer_listing import Entry, Patterns


class StoreJob(Job):
    """Copies into `latest/`."""

    is_for_standby = True

    def __init__(
        self, host: Host, rule: Rule, source: Source, is_move: bool, allowance: float
    ) -> None:
        """
        Creates a job. With `is_move`, this host is about to take over from the source. A file may
        be behind for `allowance` seconds.
        """
        super().__init__(host, rule, source)
        self.is_move = is_move
        self.max_pause = 0.0 if is_move else self.max_pause
        self._bytes_before_pass = 0
        name = rule.name + "_move" * is_move
        self._delays = Delays(f"{host.state}/behind-{name}.json", allowance)

    @property
    def place(self) -> str:
        return LATEST

    def store(self) -> Store:
        return Store(self.host.access().service)

    def disk_limit(self, path: str) -> Limit:
        return Limit.STANDBY

    def kind_of(self, path: str) -> str:
        """Names the part of the account to which a file belongs."""
        raise NotImplementedError

    def account(self, manifest: Manifest, kinds: Iterable[str], began: float) -> None:
        """Records what the copy lacks of these kinds, after a pass that has begun at this time."""
        missing = {path: f"{path} had not arrived yet" for path in self.behind}
        missing.update((path, one.error) for path, one in self.troubles.items())
        for kind in kinds:
            # A problem of the list as a whole may hide files of any kind.
            own = {
                path: why for path, why in missing.items() if not path or self.kind_of(path) == kind
            }
            paced = [at for path, at in self.paced.items() if self.kind_of(path) == kind]
            manifest.parts[kind] = {
                "at": manifest.parts.get(kind, {}).get("at") if own else min([began, *paced]),
                "bytes": sum(
                    one.size for one in self.listing.entries if self.kind_of(one.path) == kind
                ),
                "missing": own,
            }

    def admit(self, listing: Listing) -> Listing:
        store, source = self.store(), listing.tenure
        self._bytes_before_pass = self.copied_bytes
        if not self.is_move and not source.serves:
            raise Problem("leader", "it does not lead; nothing is copied until a node does")
        if source.led < max(1, store.term, self.host.marks().term):
            raise Problem("leader", "its data is of an earlier term than what is here")
        # These files hold each daemon's own view of the mesh, wherever the team keeps them.
        states = {f"{node}_state.db" for node in [self.host.name, *self.host.peers()]}
        entries = [one for one in listing.entries if os.path.basename(one.path) not in states]
        return listing._replace(entries=entries)

    def why_other_data(self, store: Store, listing: Listing) -> str | None:
        """Says why the source's data is not what the store has a copy of, unless after a move."""
        known, ids = store.ids, listing.ids
        if not known or ids is None or store.record.get("source") != self.source.name:
            return None
        if known[0] not in ids:
            found = f"the ID {ids[0]}" if ids else "no marker"
            return f"its data has {found}, and the copy, which is kept, has the ID {known[0]}"
        if listing.tenure.led == store.term and not set(known) <= set(ids):
            return "its data was replaced with that of an earlier leader; the copy is kept"
        return None

    def compare(self, only: set[str] | None = None) -> list[Entry]:
        lacking = super().compare(only)
        self._delays.begin(self.behind)
        return lacking

    def note(self, path: str, error: Exception) -> Trouble:
        trouble = super().note(path, error)
        # A list that fails may hide files. A leader that is away makes the whole copy stale.
        if path or trouble.kind == "error":
            self._delays.fail(path, trouble.error)
        return trouble

    def end_delays(self, *arrived: str) -> None:
        """Ends the delays of these files, and of all that are no longer behind."""
        self._delays.keep_only({*self.behind, *self.troubles} - set(arrived))

    def overdue(self) -> dict[str, Any] | None:
        """Counts the files that are behind for longer than they may be, and names the oldest."""
        found = self._delays.overdue(self._is_large)
        if not found:
            return None
        since, path, error = found[0]
        why = error or f"{path or 'the list of files'} has not arrived"
        return {"files": len(found), "since": since, "error": why}

    def _is_large(self, path: str) -> bool:
        return self.disk_limit(path) is not Limit.FREE_SPACE

    def _copy(self, entry: Entry) -> None:
        super()._copy(entry)
        # A small database is behind until it has passed its check.
        if self._is_large(entry.path):
            self._delays.progress()
            self.end_delays(entry.path)

    def _fetch(self, entry: Entry, target: str) -> int:
        lacking = entry.size - room_below_cap(target)
        if entry.is_database and self._is_large(entry.path) and lacking > 0:
            if lacking <= sum(same[0].size for same in expendable(Trash(self.store()).files)):
                self._require_sendable(entry)
        return super()._fetch(entry, target)

    def _require_sendable(self, entry: Entry) -> None:
        """Raises Problem if the source can make no snapshot. No kept file goes for that copy."""
        with staging(self.host.state, self.host.state) as folder:
            try:
                self.source.has_same(self._request(entry), self.store().folder + "/.lock", folder)
            except Problem as problem:
                if problem.kind not in ("changing", "size"):
                    raise

    def _download(self, entry: Entry, max_bytes: int, part: str, target: str) -> None:
        with self._delays.transferring(entry.path, os.path.dirname(part)):
            super()._download(entry, max_bytes, part, target)

    def list_arrivals(self, manifest: Manifest, paths: set[str]) -> None:
        """Puts those of these files into the manifest that are as the latest list has them."""
        service = self.host.access().service
        for path in paths - set(self.behind) - set(self.paced) - set(self.troubles):
            manifest.add(path, os.path.join(service, self._receipts[path].file), self.given)

    def list_deletions(self, manifest: Manifest) -> None:
        # A list with problems may have left files out.
        if not self.listing.problems:
            arrived = files_in(self.store().latest)
            known = {*manifest.files, *self.listing.inherited, *arrived} - self.listed
            manifest.delete(filter(Patterns(self.rule.files, self.rule.exclude).matches, known))

    def _needed_bytes(self, entry: Entry) -> int:
        """
        Returns the room that a file needs. Without hard links, the manifest takes a second copy of
        all that this pass brings.
        """
        if not self._is_large(entry.path) or self.store().has_hard_links():
            return entry.size
        return 2 * entry.size + self.copied_bytes - self._bytes_before_pass

    def _has(self, service: str, entry: Entry) -> bool:
        """
        Tells whether this host has the listed version. Nothing opens a database here, so any change
        is a reason to copy it again.
        """
        receipt = self._receipts.get(entry.path)
        if receipt is None or not (self.is_move or receipt.file.startswith(LATEST)):
            return False
        stamp = stamp_of(os.path.join(service, receipt.file))
        return (receipt.version, receipt.stamp) == (entry.version, stamp)

    def _find_local_copy(self, access: Access, entry: Entry, own: str) -> str | None:
        """
        Returns the path of a file that a new leader has in place already, so that a move does not
        fetch it. Otherwise it tries to reuse a kept file, and returns None.
        """
        if not self.is_move or not self._is_same(access, entry, entry.path):
            self._reuse_kept_file(access, entry, own)
            return None
        remove(os.path.join(access.service, own))
        return entry.path

    def _reuse_kept_file(self, access: Access, entry: Entry, own: str) -> None:
        """Links a kept file that the leader has again, because a second copy may not fit."""
        for kept in Trash(self.store()).files:
            file = f"{STORE}/{kept.file}"
            is_likely = kept.path == entry.path or (kept.irreplaceable and kept.unaccepted)
            if is_likely and self._is_same(access, entry, file):
                replace_with_link(*(os.path.join(access.service, one) for one in (file, own)))
                self._receipts.pop(entry.path, None)
                return
