"""A pass that copies the leader's data into the store, and confirms it once it is complete."""

from __future__ import annotations

import contextlib
import os
import time

from copies.copy_host import Host
from copies.copy_job import Job, stamp_of
from copies.copy_rules import Problem, Rule, Standby
from copies.copy_source import Listing, Source
from copies.standby_store import LATEST, Database, Store, count_rows, is_emptied
from forwarder.leader import tenure
from forwarder.transfers.rsync_command import Access, Denied
from forwarder.transfers.transfer_listing import Entry, Patterns


class StoreJob(Job):
    """Copies into `latest/`. By itself it is the job for games, which follow the other data."""

    def __init__(self, host: Host, rule: Rule, source: Source, is_move: bool = False) -> None:
        """`is_move`: this host is about to take over from the source."""
        super().__init__(host, rule, source)
        self.is_move = is_move
        self.tenure = tenure.Tenure()
        self.entries: list[Entry] = []

    @property
    def place(self) -> str:
        return LATEST

    def store(self) -> Store:
        return Store(self.host.access().service)

    def admit(self, listing: Listing) -> Listing:
        self.tenure, store = listing.tenure, self.store()
        if not self.is_move and not self.tenure.serves:
            raise Problem("leader", "it does not lead; nothing is copied until a node does")
        if self.tenure.led < max(1, store.term, tenure.led(self.host.forwarder_state)):
            raise Problem("leader", "its data is of an earlier term than what is here")
        self.admit_to(store)
        # Each daemon's own view of the mesh, wherever the team keeps it.
        states = {f"{node}_state.db" for node in [self.host.name, *self.host.peers()]}
        self.entries = [one for one in listing.entries if os.path.basename(one.path) not in states]
        return listing._replace(entries=self.entries)

    def admit_to(self, store: Store) -> None:
        if store.term != self.tenure.led or store.record.get("isEmptied"):
            raise Problem("leader", "it waits until the leader's databases are accepted")

    def _has(self, service: str, entry: Entry) -> bool:
        """Nothing opens a database here, so any change is a reason to copy it again."""
        receipt = self._receipts.get(entry.path)
        if receipt is None or not (self.is_move or receipt.file.startswith(LATEST)):
            return False
        stamp = stamp_of(os.path.join(service, receipt.file))
        return (receipt.version, receipt.stamp) == (entry.version, stamp)

    def _twin(self, access: Access, entry: Entry, own: str) -> str | None:
        """A move does not fetch what the new leader has in place already."""
        if not self.is_move or not self._is_same(access, entry, entry.path):
            return None
        # An older version, which the restore would put in its place.
        with contextlib.suppress(FileNotFoundError):
            os.unlink(os.path.join(access.service, own))
        return entry.path


class StandbyJob(StoreJob):
    def __init__(self, host: Host, standby: Standby, source: Source, is_move: bool = False) -> None:
        super().__init__(host, standby.rule, source, is_move)
        self.standby = standby
        self._small = Patterns(standby.databases, [])
        self._lasting = Patterns(standby.lasting, [])
        self._is_listed = False

    def admit_to(self, store: Store) -> None:
        self._is_listed = True

    def _twin(self, access: Access, entry: Entry, own: str) -> str | None:
        return None if self._small.matches(entry.path) else super()._twin(access, entry, own)

    def run(self, deadline: float) -> bool:
        try:
            store = self.store()
        except Denied as error:
            self.note("", error)
            return True
        with store.locked():
            return self.run_locked(store, deadline)

    def run_locked(self, store: Store, deadline: float = float("inf")) -> bool:
        began, before, self._is_listed = time.time(), dict(self.troubles), False
        lacking = self.compare()
        is_in_time = True
        if self._is_listed:
            self.copy_all([one for one in lacking if self._small.matches(one.path)])
            if self._is_superseded():
                return True
            if self._publish(store):
                rest = [one for one in lacking if not self._small.matches(one.path)]
                is_in_time = self.copy_all(rest, deadline)
        # Comparing forgets the troubles of files that are not behind.
        for path in set(before) & set(self.troubles):
            self.troubles[path] = self.troubles[path]._replace(since=before[path].since)
        if self._is_superseded():
            return True
        if self.troubles:
            store.update(error=self.troubles[min(self.troubles)].error)
        elif not self.behind:
            confirmed = {"source": self.source.name, "term": self.tenure.led, "at": began}
            store.update(confirmed=confirmed, error=None)
        return is_in_time

    def _is_superseded(self) -> bool:
        """The restore does not wait long for a pass of the service that hangs."""
        is_restoring = not self.is_move and tenure.is_restoring(self.host.forwarder_state)
        return self.is_cancelled or is_restoring

    def _publish(self, store: Store) -> bool:
        """False for a leader that has lost its data: nothing of it is taken."""
        known, found = store.databases(), self._check(store)
        for path, old in sorted(known.items()):
            if not self._lasting.matches(path) or store.record.get("isAccepting"):
                continue
            # A listing with problems may have left it out.
            if path in found or "" not in self.troubles:
                rows = found[path].rows if path in found else 0
                if is_emptied(rows, old.rows):
                    store.pin()
                    store.update(isEmptied=True)
                    text = f"{path} has {rows} rows at the leader, and {old.rows} in the copy, which is kept"  # noqa: E501
                    self.note("", Problem("emptied", text))
                    return False
        if "" in self.troubles:
            found = {**known, **found}
        store.publish(self.source.name, self.tenure.led, found, self.standby.generations)
        if store.record.get("isEmptied") or store.record.get("isAccepting"):
            store.update(isEmptied=False, isAccepting=False)
        return True

    def _check(self, store: Store) -> dict[str, Database]:
        """The source's databases. One that did not arrive, or is damaged, stays as it was."""
        known, found = store.databases(), {}
        # SQLite leaves an empty file until the first table is made.
        for path in [one.path for one in self.entries if one.size]:
            if not self._small.matches(path):
                continue
            if path in known and os.path.exists(store.current(path)):
                found[path] = known[path]
            if path in self.behind:
                continue
            file = os.path.join(store.latest, path)
            stamp = stamp_of(file)
            try:
                is_known = path in known and known[path].stamp == stamp
                rows = known[path].rows if is_known else count_rows(file)
                found[path] = Database(self.tenure.led, rows, stamp)
            except Problem as problem:
                self.note(path, problem)
        return found
