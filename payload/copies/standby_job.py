"""Copies the leader's data into the standby's store, and confirms each pass with a manifest."""

from __future__ import annotations

import contextlib
import os
import threading
import time
from typing import Iterator

from copies.copy_host import Host
from copies.copy_receipts import stamp_of
from copies.copy_room import Limit, make_room, passed_limit
from copies.copy_rules import Busy, Problem, Rule, Standby
from copies.copy_source import Listing, Source
from copies.standby_manifest import Manifest
from copies.standby_retention import TRAINING_FILES, has_halved
from copies.standby_store import Database, Store, count_ratings
from copies.standby_trash import Trash
from copies.store_job import StoreJob
from forwarder.leader import tenure
from forwarder.transfers.rsync_command import Access, Denied
from forwarder.transfers.transfer_listing import Entry, Patterns

# These problems of a database are its own. Any other may mean that no database can be copied.
SINGLE_FILE_PROBLEMS = ("damaged", "size", "changing")
# Another attempt would not bring files with these problems, so they do not hold up a move.
PERMANENT_PROBLEMS = ("emptied", "damaged")
# These are the parts of the account, besides the ratings and the games.
FILE_KINDS = ("models", "training", "other")


class GamesJob(StoreJob):
    """
    Copies the leader's games, at their own pace, after its other data. In a move, the caller has
    the store's lock.
    """

    def __init__(
        self, host: Host, rule: Rule, source: Source, is_move: bool = False, max_age: int = 0
    ) -> None:
        # A copy that has failed gets its next attempt only after the interval.
        super().__init__(host, rule, source, is_move, rule.interval + max_age)

    def kind_of(self, path: str) -> str:
        return "games"

    def admit(self, listing: Listing) -> Listing:
        store = self.store()
        loss = store.record.get("isEmptied") or listing.loss or self.why_other_data(store, listing)
        if store.term != listing.tenure.led or loss:
            raise Problem("leader", "it waits until the leader's databases are accepted")
        return super().admit(listing)

    def run(self, deadline: float) -> bool:
        began, checked = time.time(), self.checked_at
        try:
            return super().run(deadline)
        finally:
            # What has arrived counts, also if the source has become busy since.
            if self.checked_at != checked and not self.is_cancelled:
                self._confirm(self.store(), began)

    def _confirm(self, store: Store, began: float) -> None:
        self.end_delays()
        with contextlib.nullcontext() if self.is_move else store.locked():
            manifest = Manifest(store)
            self.list_arrivals(manifest, self.listed)
            self.list_deletions(manifest)
            manifest.keep_dropped(Patterns([], []), self.listing.entries)
            self.account(manifest, ["games"], began)
            manifest.save()


class StandbyJob(StoreJob):
    def __init__(self, host: Host, standby: Standby, source: Source, is_move: bool = False) -> None:
        super().__init__(host, standby.rule, source, is_move, standby.max_age)
        self.standby = standby
        # The rest of `maxAge` is left for the interval, and for the next pass.
        self.max_pause = min(self.max_pause, standby.max_age / 2 - standby.rule.interval)
        self._small = Patterns(standby.databases, [])
        self._lasting = Patterns(standby.lasting, [])
        # These are the parts of the account that a pass of this job covers.
        self._kinds = ["ratings", *FILE_KINDS]

    def kind_of(self, path: str) -> str:
        if self._small.matches(path):
            return "ratings"
        if path.startswith(TRAINING_FILES):
            return "training"
        return "models" if path.startswith("models/") else "other"

    def disk_limit(self, path: str) -> Limit:
        return Limit.FREE_SPACE if self._small.matches(path) else super().disk_limit(path)

    def obstacle(self) -> str | None:
        """Returns the first error that blocks a move. Lack of room for a large file does not."""
        for path, trouble in sorted(self.troubles.items()):
            is_capped = trouble.kind == "disk" and self._is_large(path)
            if trouble.kind not in PERMANENT_PROBLEMS and not is_capped:
                return trouble.error
        return None

    def report(self) -> object:
        store = self.store()
        loss = store.record.get("loss") if store.record.get("isEmptied") else None
        accepts = bool(store.record.get("isAccepting"))
        ratings = sorted(self._ratings(store))
        return {"ratings": ratings, "loss": loss, "accepts": accepts, "ids": store.ids}

    def _ratings(self, store: Store) -> dict[str, int]:
        """Returns the number of ratings in each database of the copy that has some."""
        known = store.databases().items()
        return {path: one.rows for path, one in known if one.rows and self._lasting.matches(path)}

    def lacks_lasting(self, store: Store) -> bool:
        """
        Tells whether ratings or history that are sound at the source have never arrived from it.
        """
        arrived = {path for path, one in store.databases().items() if one.term == self.given[0]}
        failed = {path for path, one in self.troubles.items() if one.kind != "damaged"}
        return any(map(self._lasting.matches, failed - arrived))

    def admit(self, listing: Listing) -> Listing:
        if listing.loss and not listing.tenure.serves:
            raise Problem("emptied", f"it has lost its data: {listing.loss}")
        return super().admit(listing)

    def _find_local_copy(self, access: Access, entry: Entry, own: str) -> str | None:
        return (
            None
            if self._small.matches(entry.path)
            else super()._find_local_copy(access, entry, own)
        )

    def run(self, deadline: float) -> bool:
        try:
            store = self.store()
        except Denied as error:
            self.note("", error)
            return True
        with store.locked():
            return self.run_locked(store, deadline)

    def run_locked(self, store: Store, deadline: float = float("inf")) -> bool:
        began, before, checked = time.time(), dict(self.troubles), self.checked_at
        store.recount()
        lacking = self.compare()
        is_in_time, found = True, None
        if self.checked_at != checked:
            if self.listing.is_accepted:
                store.update(isAccepting=True)
            self.copy_all([one for one in lacking if self._small.matches(one.path)])
            if self._is_superseded():
                return True
            found = self._publish(store)
            self.end_delays()
        if found is not None:
            with self._keeping_fresh(store, began) as has_refreshed:
                is_in_time = self._copy_files(lacking, deadline)
            if has_refreshed.is_set():
                # This list's databases are out of date, so the next pass follows at once.
                self._confirm_files(store, began)
                return False
        # Comparing forgets the troubles of files that are not behind.
        for path in set(before) & set(self.troubles):
            self.troubles[path] = self.troubles[path]._replace(since=before[path].since)
        if self._is_superseded():
            return True
        error = self.troubles[min(self.troubles)].error if self.troubles else None
        # A first copy is not confirmed while its files are still on their way.
        if found is not None and self._is_usable() and (is_in_time or store.age() is not None):
            self._confirm(store, found, began, error)
        elif error:
            store.update(error=error)
        return is_in_time

    @contextlib.contextmanager
    def _keeping_fresh(self, store: Store, began: float) -> Iterator[threading.Event]:
        """Repeats the pass for the databases while a large file is on its way."""
        has_ended, has_refreshed = threading.Event(), threading.Event()
        rule = self.rule._replace(name=self.rule.name + "_meanwhile", files=self.standby.databases)
        job = StandbyJob(self.host, self.standby._replace(rule=rule), self.source)
        job._kinds = ["ratings"]

        def refresh() -> None:
            while not has_ended.wait(self.standby.max_age / 4) and not self.is_cancelled:
                has_refreshed.set()
                with contextlib.suppress(Busy, Denied, OSError):
                    job.run_locked(store)

        thread = threading.Thread(target=refresh, daemon=True)
        has_copy = store.age(self.source.name) is not None
        if any(map(self._is_large, self.behind)) and has_copy and not self.is_move:
            # The account has to name the awaited files, should the leader die meanwhile.
            self._confirm_files(store, began)
            thread.start()
        try:
            yield has_refreshed
        finally:
            has_ended.set()
            if thread.is_alive():
                thread.join()

    def _copy_files(self, lacking: list[Entry], deadline: float) -> bool:
        try:
            rest = [one for one in lacking if not self._small.matches(one.path)]
            return self.copy_all(rest, deadline)
        except Busy:
            if self.is_move:
                raise
            return False

    def _is_usable(self) -> bool:
        """Tells whether the pass can be confirmed. One bad file does not prevent that."""
        kinds = {path: one.kind for path, one in self.troubles.items()}
        databases = {path for path in self.listed if self._small.matches(path)}
        failed = [
            kinds[path]
            for path in databases & set(kinds)
            if kinds[path] not in SINGLE_FILE_PROBLEMS
        ]
        has_all_failed = bool(failed) and len(failed) == len(databases)
        return "unreachable" not in kinds.values() and "disk" not in failed and not has_all_failed

    def _confirm(
        self, store: Store, found: dict[str, Database], began: float, error: str | None
    ) -> None:
        manifest = Manifest(store)
        small = {path for path in self.listed if self._small.matches(path)}
        if not manifest.is_current:
            manifest.adopt_store(self._small)
        self.list_arrivals(manifest, (self.listed - small) | (small & set(found)))
        self.list_deletions(manifest)
        manifest.keep_dropped(self._lasting, self.listing.entries)
        self.account(manifest, self._kinds, began)
        manifest.has_inherited = any(map(self._lasting.matches, self.listing.inherited))
        at = min([began, *self.paced.values()])
        manifest.head = {"source": self.source.name, "term": self.given[0], "at": at}
        manifest.save()
        store.update(
            confirmed=manifest.head, error=error, passedLimit=passed_limit(self.host, store)
        )
        if not self.is_move:
            self._expire(store, manifest)

    def _expire(self, store: Store, manifest: Manifest) -> None:
        """Discards the kept files that are due. No pass gets here during a loss."""
        with Trash(store).editing() as trash:
            trash.adopt(manifest.files, self._lasting)
            trash.expire(self.standby.keep_days)
        make_room(self.host, store.folder, Limit.STANDBY, 0)

    def _confirm_files(self, store: Store, began: float) -> None:
        manifest = Manifest(store)
        if manifest.is_current and not self._is_superseded():
            files = {path for path in self.listed if not self._small.matches(path)}
            self.list_arrivals(manifest, files)
            self.account(manifest, FILE_KINDS, began)
            manifest.keep_dropped(self._lasting, self.listing.entries)
            manifest.save()

    def _is_superseded(self) -> bool:
        """
        Tells whether the pass was cancelled, or a restore has begun. The restore does not wait long
        for a pass of the service that hangs.
        """
        is_restoring = not self.is_move and tenure.is_restoring(self.host.forwarder_state)
        return self.is_cancelled or is_restoring

    def _publish(self, store: Store) -> dict[str, Database] | None:
        """
        Makes the checked databases the store's current generation, and returns them. Nothing is
        taken of a leader that has lost its data.
        """
        found = self._check(store)
        if self.listing.problems:
            found = {**store.databases(), **found}
        ratings = {path: one.rows for path, one in found.items()}
        is_accepted, ids = bool(store.record.get("isAccepting")), self.listing.ids
        other_data = None if is_accepted else self.why_other_data(store, self.listing)
        loss = self._loss(store, ratings) or self.listing.loss or other_data
        halved = (has_halved(ratings.get(path, 0), n) for path, n in self._ratings(store).items())
        gone = filter(self._lasting.matches, set(store.databases()) - set(found))
        if loss or any(halved) or any(gone):
            store.pin()
        if loss:
            store.update(isEmptied=True, loss=loss)
            self.note("", Problem("emptied", loss))
            return None
        if is_accepted or (ids and store.ids and ids[0] != store.ids[0]):
            manifest = Manifest(store)
            manifest.lost = dict.fromkeys(manifest.files, is_accepted)
            manifest.save()
        # A marker without an ID says nothing against the IDs that its leader has named before.
        if ids is None:
            ids = store.ids if self.source.name == store.record.get("source") else []
        if ids != store.ids:
            store.update(ids=ids)
        store.publish(self.source.name, self.given[0], found, self.standby.generations)
        if store.record.get("isEmptied") or store.record.get("isAccepting"):
            store.update(isEmptied=False, isAccepting=False, loss=None)
            # Until the leader hears of this, it gives nothing to its workers or to a successor.
            with contextlib.suppress(Problem, Busy):
                self.source.list_files(self.rule._replace(files=[]), self.report())
        return found

    def _loss(self, store: Store, ratings: dict[str, int]) -> str | None:
        """
        Describes the ratings that the leader has lost, if any. Ratings may shrink in use. Once they
        were lost, a few new ones do not replace them.
        """
        for path, old in sorted(self._ratings(store).items()):
            rows = ratings.get(path, 0)
            is_lost = has_halved(rows, old) if store.record.get("isEmptied") else rows == 0
            if is_lost and not store.record.get("isAccepting"):
                return f"{path} has {rows} rows at the leader, and {old} in the copy, which is kept"
        return None

    def _check(self, store: Store) -> dict[str, Database]:
        """
        Checks and returns the source's databases. One that did not arrive, or is damaged, stays as
        it was.
        """
        known, found = store.databases(), {}
        # SQLite leaves an empty file until the first table is made.
        for path in [one.path for one in self.listing.entries if one.size]:
            if not self._small.matches(path):
                continue
            if path in known and os.path.exists(store.current(path)):
                found[path] = known[path]
            if path in self.behind or path in self.paced:
                continue
            file = os.path.join(store.latest, path)
            stamp = stamp_of(file)
            try:
                is_known = path in known and known[path].stamp == stamp
                rows = known[path].rows if is_known else count_ratings(file)
                found[path] = Database(self.given[0], rows, stamp)
            except Problem as problem:
                self.note(path, problem)
        return found
