"""
Replicates one rule's files from one source node to this host. Each sync lists the source's files,
compares them with the receipts (records of received versions), and fetches those that differ.
A rule copies either from the leader to a worker or, if `rule.into` names a folder, from a worker
into that folder on the leader. `service` is the daemon's folder, to which all paths are relative.
Example: the leader lists two models, and gpu-1 has a receipt for the listed version of one. It
fetches the other, and only then that model's `.sha256` file.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import contextlib
import glob
import os
import time
from typing import NamedTuple

from copies import copy_landing as landing
from copies import copy_receipts
from copies.copy_displaced import MODELS, back_up_if_newer
from copies.copy_download import Downloader
from copies.copy_host import Host, log
from copies.copy_quota import Quota, counted_size
from copies.copy_receipts import Position, Receipt, stamp_of
from copies.copy_rules import WHOLE_SOURCE, CopyError, Rule, size_text
from copies.copy_source import Listing, Source
from copies.copy_space import Limit, reserve
from copies.copy_staging import staging
from forwarder.transfers import data_marks
from forwarder.transfers.rsync_command import Access, Denied
from forwarder.transfers.transfer_listing import Entry

# The leader's daemon also fetches this folder from reachable workers, so we give it a head start.
SELFPLAY_DIR, DAEMON_SYNC_SECONDS = "data/selfplay/", 900
CHECKSUM = ".sha256"
PROMOTED_MODEL_PREFIX = "models/canonical_"
MAX_LOCAL_COPIES = 3
# Large databases are paced (rate-limited): copying one may take at most this share of the time.
LARGE_DATABASE, TIME_SHARE = 32 << 20, 0.05


class Failure(NamedTuple):
    kind: str
    error: str
    since: float


class Job:
    is_for_standby = False

    def __init__(self, host: Host, rule: Rule, source: Source) -> None:
        self.host, self.rule, self.source = host, rule, source
        self.listed: set[str] = set()
        # `behind` maps each missing or outdated path to its size and to when it fell behind.
        self.behind: dict[str, tuple[int, float]] = {}
        self.failures: dict[str, Failure] = {}  # The keys are paths, or WHOLE_SOURCE.
        self.checked_at: float | None = None
        self.copied_files = self.copied_bytes = 0
        self.is_cancelled = False
        self._defers = False  # If true, new games wait, since the daemon fetches them itself.
        self._receipts: dict[str, Receipt] = {}
        self.quota = Quota(host, rule, self.target_folder)
        self._downloader = Downloader(host, source, self.is_for_standby)
        self.listing = Listing(False, [], [])
        # `_last_copies` maps each large database to the start and the duration of its last copy.
        self._last_copies: dict[str, tuple[float, float]] = {}
        # `paced` maps each changed database that pacing delays to the time of its last copy.
        self.paced: dict[str, float] = {}
        self.max_pause = 0.0 if rule.is_one_off else float("inf")

    @property
    def target_folder(self) -> str | None:
        """Returns the destination folder, or None for a leader's files, which keep their paths."""
        return self.rule.into and f"{self.rule.into}/{self.source.name}"

    @property
    def position(self) -> Position:
        return Position(self.listing.tenure.led, self.listing.order)

    def run(self, deadline: float) -> bool:
        """Syncs once. Returns False if the deadline cut it short. Raises SourceBusy."""
        is_complete = self.copy_all(self.without_deferred(self.compare()), deadline)
        if self.checked_at is not None:
            self.quota.end_sync()
        return is_complete

    def check_listing(self, listing: Listing) -> Listing:
        """Filters a listing. Raises CopyError if nothing may be copied from this source now."""
        if self.target_folder is None and listing.loss:
            raise CopyError("leader", f"it has lost its data, and gives out none: {listing.loss}")
        if self.target_folder is None and not listing.leads:
            raise CopyError("leader", "it does not lead; nothing is copied until a node does")
        return listing

    def disk_limit(self, path: str) -> Limit:
        """Returns how full a file may make this host's disk."""
        is_promoted = self.rule.into is None and path.startswith(PROMOTED_MODEL_PREFIX)
        return Limit.JOBS if is_promoted or self.rule.is_one_off else Limit.CAP

    def report(self) -> object:
        """Returns the status that is sent to the source with each request for a listing."""
        return None

    def compare(self, only: set[str] | None = None) -> list[Entry]:
        """Returns the source's files that this host lacks, among `only`. Raises SourceBusy."""
        try:
            listing = self.check_listing(self.source.list_files(self.rule, self.report()))
            service = self.host.access().service
        except (CopyError, Denied) as error:
            self.record_failure(WHOLE_SOURCE, error)
            return []
        self.checked_at, self.listing = time.time(), listing
        self.quota.begin_sync()
        folder, listed = self.target_folder, {one.path for one in listing.entries}
        self._receipts = copy_receipts.load_current(self.host, self.rule, folder, listed)
        entries = [entry for entry in listing.entries if only is None or entry.path in only]
        self.listed = {entry.path for entry in entries}
        lacking = [entry for entry in entries if not self._is_current(service, entry)]
        paced = [one.path for one in lacking if self._is_paced(one)]
        self.paced = {path: self._last_copies[path][0] for path in paced}
        lacking = [entry for entry in lacking if entry.path not in self.paced]
        self.behind = {
            one.path: (one.size, self.behind.get(one.path, (0, self.checked_at))[1])
            for one in lacking
        }
        still_relevant = {WHOLE_SOURCE, *self.behind} if listing.problems else set(self.behind)
        self.failures = {path: one for path, one in self.failures.items() if path in still_relevant}
        if listing.problems:
            self.record_failure(WHOLE_SOURCE, CopyError("unlisted", "; ".join(listing.problems)))
        return lacking

    def _is_paced(self, entry: Entry) -> bool:
        if entry.path not in self._last_copies:
            return False
        began, seconds = self._last_copies[entry.path]
        return 0 <= time.time() - began < min(seconds / TIME_SHARE, self.max_pause - seconds)

    def without_deferred(self, entries: list[Entry]) -> list[Entry]:
        """Omits new game files for a while if the daemon is likely to fetch them itself."""
        if self.rule.into is None or not entries:
            return entries
        service, now = self.host.access().service, time.time()
        games = [path for path in self.listed if path.startswith(SELFPLAY_DIR)]
        self._defers = any(os.path.exists(os.path.join(service, path)) for path in games)
        deferred = {path for path, (_, due) in self.missing().items() if self._defers and due > now}
        return [one for one in entries if one.path not in deferred]

    def missing(self) -> dict[str, tuple[int, float]]:
        """Returns each missing file's size, and the time from which it counts as behind."""
        wait = DAEMON_SYNC_SECONDS if self._defers else 0
        return {
            path: (size, since + wait if path.startswith(SELFPLAY_DIR) else since)
            for path, (size, since) in dict(self.behind).items()
        }

    def copy_all(self, entries: list[Entry], deadline: float = float("inf")) -> bool:
        """Copies files and saves their receipts. Returns False if cut short. Raises SourceBusy."""
        before = dict(self._receipts)
        # Files that failed before come last, so that they cannot starve the others.
        ordered = sorted(
            entries, key=lambda one: (self._awaited_path(one) in self.failures, one.path)
        )
        try:
            for entry in ordered:
                if self.is_cancelled or time.monotonic() > deadline:
                    return False
                # Skip a checksum file until its model arrives; a mismatch makes the model unusable.
                if self._awaited_path(entry) != entry.path:
                    continue
                try:
                    self._copy(entry)
                except (CopyError, Denied, OSError) as error:
                    if self.record_failure(entry.path, error).kind == "unreachable":
                        break
                else:
                    del self.behind[entry.path]
                    self.failures.pop(entry.path, None)
            return True
        finally:
            if self._receipts != before:
                # If the disk is too full for the receipts, the next sync compares checksums.
                with contextlib.suppress(OSError):
                    file = copy_receipts.file_for(self.host, self.rule, self.target_folder)
                    data_marks.write(file, self._receipts)

    def record_failure(self, path: str, error: Exception) -> Failure:
        failure = error if isinstance(error, CopyError) else CopyError("error", str(error))
        old = self.failures.get(path)
        text = f"{path}: {failure}" if path else str(failure)
        # Do not log "changing": every new file is in that state while it is being written.
        if failure.kind != "changing" and (old is None or old.kind != failure.kind):
            self._log(text)
        self.failures[path] = Failure(failure.kind, text, old.since if old else time.time())
        return self.failures[path]

    def _awaited_path(self, entry: Entry) -> str:
        """Returns the entry's path or, for a checksum whose file is missing, that file's path."""
        base = entry.path[: -len(CHECKSUM)]
        return base if entry.path.endswith(CHECKSUM) and base in self.behind else entry.path

    def _is_current(self, service: str, entry: Entry) -> bool:
        receipt = self._receipts.get(entry.path)
        local_path = os.path.join(self.target_folder or "", entry.path)
        if not receipt or receipt.version != entry.version:
            return False
        # Renew a model's receipt under a new leader, to avoid a needless backup of the model.
        if local_path.startswith(MODELS) and receipt.term != self.position.term:
            return False
        stamp = stamp_of(os.path.join(service, receipt.file))
        # Opening a database may write to it, which is no reason to copy it again.
        is_own_database = entry.is_database and receipt.file == local_path and stamp is not None
        return stamp == receipt.stamp or is_own_database

    def _copy(self, entry: Entry) -> None:
        self._downloader.require_available(entry)
        access, began = self.host.access(), time.time()
        local_path = os.path.join(self.target_folder or "", entry.path)
        target = landing.destination(access, self.target_folder, entry.path)
        stored_at = self._find_local_copy(access, entry, local_path) or local_path
        if stored_at == local_path and not self._is_same(access, entry, local_path):
            size = self._fetch(entry, target)
            if entry.is_database and size >= LARGE_DATABASE:
                self._last_copies[entry.path] = began, time.time() - began
            self.copied_files += 1
            self.copied_bytes += size
            self._log(f"copied {entry.path} ({size_text(size)})")
        stamp = stamp_of(os.path.join(access.service, stored_at)) or ""
        self._receipts[entry.path] = Receipt(entry.version, stored_at, stamp, *self.position)

    def _find_local_copy(self, access: Access, entry: Entry, local_path: str) -> str | None:
        """Finds an identical copy of a worker's file that the daemon has already brought here."""
        if self.rule.into is None:
            return None
        paths = [entry.path]
        if entry.path.startswith(SELFPLAY_DIR):
            into = glob.escape(os.path.join(access.service, self.rule.into))
            found = glob.glob(f"{into}/*/{glob.escape(entry.path)}")
            paths += [os.path.relpath(one, access.service) for one in found[:MAX_LOCAL_COPIES]]
        others = (path for path in paths if path != local_path)
        return next((path for path in others if self._is_same(access, entry, path)), None)

    def _is_same(self, access: Access, entry: Entry, path: str) -> bool:
        """Compares checksums. A database's outdated copy is assumed to differ, to save work."""
        full, receipt = os.path.join(access.service, path), self._receipts.get(entry.path)
        is_earlier_copy = receipt and (receipt.file, receipt.stamp) == (path, stamp_of(full))
        if entry.is_database and is_earlier_copy:
            return False
        if not entry.is_quiet or not os.path.isfile(full) or not access.allows(full):
            return False
        if os.path.getsize(full) != entry.size:
            return False
        return self._downloader.has_same_checksum(entry, os.path.realpath(full))

    def _fetch(self, entry: Entry, target: str) -> int:
        """Reserves disk space, downloads a file and moves it to `target`. Returns its size."""
        if entry.is_database:
            landing.require_closed(target)
        folder, old_size = os.path.dirname(target), counted_size(target)
        max_bytes, too_large = self.quota.limit_for(entry, old_size)
        if entry.size > max_bytes:
            raise too_large
        limit, needed = self._limit_for(entry, target), self._needed_bytes(entry)
        with reserve(self.host, target, limit, needed, max_bytes - entry.size) as growth:
            os.makedirs(folder, exist_ok=True)
            with staging(self.host.state, folder) as stage:
                temp_path, max_bytes = stage + "/part", entry.size + growth
                try:
                    self._download(entry, max_bytes, temp_path, target)
                except CopyError as failure:
                    raise too_large if failure.kind == "size" else failure from None
                if self.is_cancelled:
                    raise CopyError("leader", "the leader or the rule changed during the copy")
                # From a host that is being retired, even a truncated file is better than none.
                if not self.rule.is_one_off or os.path.exists(target):
                    self._downloader.verify(entry, temp_path)
                if self.target_folder is None:
                    back_up_if_newer(self.host, entry, self.position.term, target, temp_path)
                size = landing.land(temp_path, target, entry, max_bytes)
        self.quota.charge(entry, size, old_size)
        return size

    def _download(self, entry: Entry, max_bytes: int, temp_path: str, target: str) -> None:
        self._downloader.download(entry, max_bytes, temp_path, target)

    def _limit_for(self, entry: Entry, target: str) -> Limit:
        return self.disk_limit(entry.path)

    def _needed_bytes(self, entry: Entry) -> int:
        return entry.size

    def _log(self, text: str) -> None:
        log(f"{self.rule.name} from {self.source.name}: {text}")
