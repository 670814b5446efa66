"""
Replicates the leader's games to the standby, or to a new leader. They are large, so the standby
copies them less often than its other files, and only after these.
Example: the standby's first sync fetches the ratings and the models, and then the games follow.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import contextlib
import os
import time

from copies.copy_host import Host
from copies.copy_rules import CopyError, Rule, SourceBusy, Standby
from copies.copy_source import Listing, Source
from copies.standby_manifest import Manifest
from copies.standby_room import require_room_below_mark, require_room_for_games
from copies.standby_store import Store
from copies.store_job import StoreJob
from forwarder.transfers.transfer_listing import Entry, Patterns


class GamesJob(StoreJob):
    """In a move, the caller holds the store's lock."""

    def __init__(
        self,
        host: Host,
        rule: Rule,
        source: Source,
        is_move: bool = False,
        standby: Standby | None = None,
    ) -> None:
        # The allowed lag includes one interval, because a failed copy is retried only after that.
        super().__init__(
            host, rule, source, is_move, rule.interval + (standby.max_age if standby else 0)
        )
        self.standby = standby

    def category_of(self, path: str) -> str:
        return "games"

    def check_listing(self, listing: Listing) -> Listing:
        store = self.store()
        loss = store.has_loss or listing.loss or self.data_mismatch(store, listing)
        if store.term != listing.tenure.led or loss:
            raise CopyError("leader", "it waits until the leader's databases are accepted")
        if not self.is_move and store.age() is None:
            # The first sync of the other files is under way, and they get the room first.
            raise SourceBusy
        return super().check_listing(listing)

    def run(self, deadline: float) -> bool:
        began, previous_listing_at = time.time(), self.checked_at
        try:
            return super().run(deadline)
        finally:
            # Files that have arrived are confirmed, even if the source has become busy since.
            has_new_listing = self.checked_at != previous_listing_at
            if has_new_listing and not self.is_cancelled:
                self._confirm(self.store(), began)

    def _confirm(self, store: Store, began: float) -> None:
        self.clear_lag()
        with contextlib.nullcontext() if self.is_move else store.locked():
            self._note_dropped(store)
            manifest = Manifest(store)
            self.record_arrivals(manifest, self.listed)
            self.record_deletions(manifest)
            manifest.retain_dropped(Patterns([], []), self.listing.entries)
            self.record_coverage(manifest, ["games"], began)
            manifest.save()

    def _fetch(self, entry: Entry, target: str) -> int:
        if not self.is_move:
            if self.standby and self.standby.is_chosen:
                require_room_below_mark(self.host, self.store(), entry)
            require_room_for_games(self.store(), entry)
        return super()._fetch(entry, target)

    def _note_dropped(self, store: Store) -> None:
        """Counts as missing the games that have made room for other files since the listing."""
        for entry in self.listing.entries:
            receipt = self._receipts.get(entry.path)
            if receipt and not os.path.exists(os.path.join(store.service, receipt.file)):
                self.behind.setdefault(entry.path, (entry.size, time.time()))
