"""Copies one rule's files from one source to this host, and tracks how far it is behind."""

from __future__ import annotations

import contextlib
import glob
import os
import time
from typing import Iterator, NamedTuple

from copies import copy_landing as landing
from copies import copy_receipts
from copies.copy_displaced import MODELS, keep_if_newer
from copies.copy_host import Host, log
from copies.copy_receipts import Receipt, stamp_of
from copies.copy_room import Limit, reserve
from copies.copy_rules import Problem, Rule, size_text
from copies.copy_source import Listing, Source
from copies.copy_staging import staging
from forwarder.transfers import data_marks
from forwarder.transfers.rsync_command import FOR_STANDBY, Access, Denied
from forwarder.transfers.transfer_listing import Entry

# The daemon brings these files to the leader by itself, from the nodes that it can dial.
DAEMON_SYNCS, DAEMON_SYNC_SECONDS = "data/selfplay/", 900
# A database may grow by this much between its listing and its snapshot.
GROWTH_BYTES = 8 << 20
CHECKSUM = ".sha256"
CHAMPIONS = "models/canonical_"
MAX_LOCAL_COPIES = 3
# Copying a database of at least this size takes at most this share of the time.
LARGE_DATABASE, TIME_SHARE = 32 << 20, 0.05


class Trouble(NamedTuple):
    kind: str
    error: str
    since: float


class Job:
    # The standby's databases have a turn and a disk limit of their own at the source.
    is_for_standby = False

    def __init__(self, host: Host, rule: Rule, source: Source) -> None:
        self.host, self.rule, self.source = host, rule, source
        self.listed: set[str] = set()
        # This maps each missing path to its size and to when it was first missed.
        self.behind: dict[str, tuple[int, float]] = {}
        # The keys are paths, and "" stands for the source as a whole.
        self.troubles: dict[str, Trouble] = {}
        self.checked_at: float | None = None
        self.copied_files = self.copied_bytes = 0
        self.is_cancelled = False
        # The daemon brings this source's games, so new ones are left to it for a while.
        self._defers = False
        self._receipts: dict[str, Receipt] = {}
        self._used: int | None = None
        self.listing = Listing(False, [], [])
        # This maps a path to the version that arrived damaged, and to the error. That version is
        # not fetched again.
        self._refused: dict[str, tuple[str, str]] = {}
        # This maps each large database to the start and the duration of its last copy.
        self._costs: dict[str, tuple[float, float]] = {}
        # These are the large databases that have changed and wait, with the time of their last
        # copy.
        self.paced: dict[str, float] = {}
        self.max_pause = 0.0 if rule.is_rescue else float("inf")

    @property
    def place(self) -> str | None:
        return self.rule.into and f"{self.rule.into}/{self.source.name}"

    @property
    def given(self) -> tuple[int, int]:
        """Returns the term and the order of the source's latest list."""
        return self.listing.tenure.led, self.listing.order

    def run(self, deadline: float) -> bool:
        """
        Compares with the source and copies what this host lacks. Returns False if the deadline came
        before the last file. Raises Busy.
        """
        return self.copy_all(self.without_deferred(self.compare()), deadline)

    def admit(self, listing: Listing) -> Listing:
        """Returns the part of a listing that may be copied. Raises Problem if none may."""
        if self.place is None and listing.loss:
            raise Problem("leader", f"it has lost its data, and gives out none: {listing.loss}")
        if self.place is None and not listing.leads:
            raise Problem("leader", "it does not lead; nothing is copied until a node does")
        return listing

    def disk_limit(self, path: str) -> Limit:
        """Returns how full a file may make this host's disk."""
        is_champion = self.rule.into is None and path.startswith(CHAMPIONS)
        return Limit.TEAM if is_champion or self.rule.is_rescue else Limit.CAP

    def report(self) -> object:
        """Returns what the source is told with the request for its list."""
        return None

    def compare(self, only: set[str] | None = None) -> list[Entry]:
        """Returns the source's files that this host lacks, limited to `only`. Raises Busy."""
        try:
            listing = self.admit(self.source.list_files(self.rule, self.report()))
            service = self.host.access().service
        except (Problem, Denied) as error:
            self.note("", error)
            return []
        self._used, self.checked_at, self.listing = None, time.time(), listing
        stored = self._load_receipts()
        self._receipts = {
            one.path: stored[one.path] for one in listing.entries if one.path in stored
        }
        if self.place is None:
            # A restore has to know that a file which the leader has deleted came from a leader.
            gone = set(stored) - set(self._receipts)
            kept_here = (path for path in gone if os.path.exists(os.path.join(service, path)))
            self._receipts.update((path, stored[path]) for path in kept_here)
        entries = [entry for entry in listing.entries if only is None or entry.path in only]
        self.listed = {entry.path for entry in entries}
        lacking = [entry for entry in entries if not self._has(service, entry)]
        self.paced = {one.path: self._costs[one.path][0] for one in lacking if self._is_paced(one)}
        lacking = [entry for entry in lacking if entry.path not in self.paced]
        self.behind = {
            one.path: (one.size, self.behind.get(one.path, (0, self.checked_at))[1])
            for one in lacking
        }
        kept = {"", *self.behind} if listing.problems else set(self.behind)
        self.troubles = {path: one for path, one in self.troubles.items() if path in kept}
        if listing.problems:
            self.note("", Problem("error", "; ".join(listing.problems)))
        return lacking

    def _is_paced(self, entry: Entry) -> bool:
        if entry.path not in self._costs:
            return False
        began, seconds = self._costs[entry.path]
        return 0 <= time.time() - began < min(seconds / TIME_SHARE, self.max_pause - seconds)

    def without_deferred(self, entries: list[Entry]) -> list[Entry]:
        """
        Leaves out new games that the daemon still has time to bring by itself. This applies only if
        it has brought games from this source before.
        """
        if self.rule.into is None or not entries:
            return entries
        service, now = self.host.access().service, time.time()
        games = [path for path in self.listed if path.startswith(DAEMON_SYNCS)]
        self._defers = any(os.path.exists(os.path.join(service, path)) for path in games)
        deferred = {path for path, (_, due) in self.missing().items() if self._defers and due > now}
        return [one for one in entries if one.path not in deferred]

    def missing(self) -> dict[str, tuple[int, float]]:
        """
        Returns the size of each missing file, and when its copy is due. It is not behind before
        that.
        """
        wait = DAEMON_SYNC_SECONDS if self._defers else 0
        return {
            path: (size, since + wait if path.startswith(DAEMON_SYNCS) else since)
            for path, (size, since) in dict(self.behind).items()
        }

    def copy_all(self, entries: list[Entry], deadline: float = float("inf")) -> bool:
        """
        Copies files from the source to this host, and saves their receipts. Returns False if the
        deadline came before the last file. Raises Busy.
        """
        before = dict(self._receipts)
        # What failed before comes last, so that it cannot use up the time of every round.
        ordered = sorted(
            entries, key=lambda one: (self._awaited_path(one) in self.troubles, one.path)
        )
        try:
            for entry in ordered:
                if self.is_cancelled or time.monotonic() > deadline:
                    return False
                # A new checksum beside an old model would make that model unusable.
                if self._awaited_path(entry) != entry.path:
                    continue
                try:
                    self._copy(entry)
                except (Problem, Denied, OSError) as error:
                    if self.note(entry.path, error).kind == "unreachable":
                        break
                else:
                    del self.behind[entry.path]
                    self.troubles.pop(entry.path, None)
            return True
        finally:
            if self._receipts != before:
                # On a full disk, the next round compares these files by their checksums.
                with contextlib.suppress(OSError):
                    data_marks.write(self._receipts_file(), self._receipts)

    def note(self, path: str, error: Exception) -> Trouble:
        problem = error if isinstance(error, Problem) else Problem("error", str(error))
        old = self.troubles.get(path)
        text = f"{path}: {problem}" if path else str(problem)
        # Every new file is changing for a moment, which is not worth a line.
        if problem.kind != "changing" and (old is None or old.kind != problem.kind):
            self._say(text)
        self.troubles[path] = Trouble(problem.kind, text, old.since if old else time.time())
        return self.troubles[path]

    def _awaited_path(self, entry: Entry) -> str:
        """Returns the entry's path or, for a checksum whose file is missing, that file's path."""
        summed = entry.path[: -len(CHECKSUM)]
        return summed if entry.path.endswith(CHECKSUM) and summed in self.behind else entry.path

    def _has(self, service: str, entry: Entry) -> bool:
        receipt = self._receipts.get(entry.path)
        own = os.path.join(self.place or "", entry.path)
        if receipt and receipt.version == entry.version:
            # A model gets a receipt from each leader that has it. Without one, it would be kept.
            if own.startswith(MODELS) and receipt.term != self.given[0]:
                return False
            stamp = stamp_of(os.path.join(service, receipt.file))
            # Opening a database may write to it, which is no reason to copy it again.
            is_own_database = entry.is_database and receipt.file == own and stamp is not None
            return stamp == receipt.stamp or is_own_database
        return False

    def _copy(self, entry: Entry) -> None:
        if not entry.is_quiet and not entry.is_database:
            raise Problem("changing", "it is still being written at the source")
        version, refusal = self._refused.get(entry.path, (None, None))
        if refusal and version == entry.version:
            raise Problem("damaged", refusal)
        access, began = self.host.access(), time.time()
        own = os.path.join(self.place or "", entry.path)
        target = landing.destination(access, self.place, entry.path)
        holder = self._find_local_copy(access, entry, own) or own
        if holder == own and not self._is_same(access, entry, own):
            size = self._fetch(entry, target)
            if entry.is_database and size >= LARGE_DATABASE:
                self._costs[entry.path] = began, time.time() - began
            self.copied_files += 1
            self.copied_bytes += size
            self._say(f"copied {entry.path} ({size_text(size)})")
        stamp = stamp_of(os.path.join(access.service, holder)) or ""
        self._receipts[entry.path] = Receipt(entry.version, holder, stamp, *self.given)

    def _find_local_copy(self, access: Access, entry: Entry, own: str) -> str | None:
        """
        Returns the path of an identical copy of a worker's file that the daemon has brought here,
        directly or through another worker.
        """
        if self.rule.into is None:
            return None
        paths = [entry.path]
        if entry.path.startswith(DAEMON_SYNCS):
            into = glob.escape(os.path.join(access.service, self.rule.into))
            found = glob.glob(f"{into}/*/{glob.escape(entry.path)}")
            paths += [os.path.relpath(one, access.service) for one in found[:MAX_LOCAL_COPIES]]
        return next(
            (one for one in paths if one != own and self._is_same(access, entry, one)), None
        )

    def _is_same(self, access: Access, entry: Entry, path: str) -> bool:
        """Compares checksums, except for an earlier copy of a database: that costs a snapshot."""
        full, receipt = os.path.join(access.service, path), self._receipts.get(entry.path)
        if (
            entry.is_database
            and receipt
            and (receipt.file, receipt.stamp) == (path, stamp_of(full))
        ):
            return False
        if not entry.is_quiet or not os.path.isfile(full) or not access.allows(full):
            return False
        if os.path.getsize(full) != entry.size:
            return False
        with staging(self.host.state, self.host.state) as folder:
            try:
                return self.source.has_same(self._request(entry), os.path.realpath(full), folder)
            except Problem as problem:
                if entry.is_database and problem.kind in ("changing", "size"):
                    return False
                raise

    def _fetch(self, entry: Entry, target: str) -> int:
        if entry.is_database:
            landing.require_closed(target)
        folder, old = os.path.dirname(target), landing.counted_size(target)
        with self._reserve_room(entry, target) as (max_bytes, limit):
            os.makedirs(folder, exist_ok=True)
            with staging(self.host.state, folder) as stage:
                part = stage + "/part"
                try:
                    self._download(entry, max_bytes, part, target)
                except Problem as problem:
                    raise limit if problem.kind == "size" else problem from None
                if self.is_cancelled:
                    raise Problem("leader", "the leader or the rule changed during the copy")
                self._require_whole(entry, part, target)
                if self.place is None:
                    keep_if_newer(self.host, entry, self.given[0], target, part)
                size = landing.land(part, target, entry, max_bytes)
        if self._used is not None:
            self._used += max(size, landing.BLOCK) - old + self._folders_size(entry) * (not old)
        return size

    def _require_whole(self, entry: Entry, part: str, target: str) -> None:
        # A collection before a host is retired takes whatever replaces nothing.
        is_collected = self.rule.is_rescue and not os.path.exists(target)
        if is_collected or os.path.islink(part) or stamp_of(part) is None:
            return
        try:
            if os.path.getsize(part) == entry.size:
                landing.require_whole(part, entry.path)
        except Problem as problem:
            self._refused[entry.path] = entry.version, str(problem)
            raise

    def _download(self, entry: Entry, max_bytes: int, part: str, target: str) -> None:
        if entry.is_database and os.path.isfile(target) and not os.path.islink(target):
            # The old copy is the basis for the differences. rsync writes another file, and renames
            # that one to `part`.
            with contextlib.suppress(OSError):
                os.link(target, part)
        # Without a file of this name, rsync would make a folder for a source that sends many.
        os.close(os.open(part, os.O_RDONLY | os.O_CREAT, 0o600))
        try:
            self.source.fetch(self._request(entry), max_bytes, part)
        except Problem as problem:
            if not entry.is_database or problem.kind != "changing":
                raise
            # No file has this version, so the source makes a snapshot.
            self.source.fetch(self._request(entry._replace(version="+")), max_bytes, part)

    def _request(self, entry: Entry) -> Entry:
        """Returns the entry as the source is asked for it."""
        prefix = FOR_STANDBY if self.is_for_standby and entry.is_database else ""
        return entry._replace(version=prefix + entry.version)

    @contextlib.contextmanager
    def _reserve_room(self, entry: Entry, target: str) -> Iterator[tuple[int, Problem]]:
        """
        Reserves disk space for a file. Yields the maximum size that may arrive, and the problem to
        raise for a larger snapshot.
        """
        limits = [(entry.size, Problem("changing", "it has grown at the source"))]
        if entry.is_database:
            text = f"the database is larger than maxDatabase, {size_text(self.rule.max_database)}"
            limits = [
                (entry.size * 5 // 4 + GROWTH_BYTES, limits[0][1]),
                (self.rule.max_database, Problem("size", text)),
            ]
        if self.rule.into is not None and self.place is not None:
            if self._used is None:
                self._used = landing.usage(os.path.join(self.host.access().service, self.place))
            left = self.rule.quota - self._used - self._folders_size(entry) - landing.BLOCK
            text = f"{self.place} would exceed its quota of {size_text(self.rule.quota)}"
            limits.append((left + landing.counted_size(target), Problem("quota", text)))
        max_bytes, limit = min(limits, key=lambda one: one[0])
        if entry.size > max_bytes:
            raise limit
        disk_limit, needed = self.disk_limit(entry.path), self._needed_bytes(entry)
        with reserve(self.host, target, disk_limit, needed, max_bytes - entry.size) as growth:
            yield entry.size + growth, limit

    def _needed_bytes(self, entry: Entry) -> int:
        return entry.size

    def _folders_size(self, entry: Entry) -> int:
        return landing.BLOCK * (entry.path.count("/") + 1)

    def _load_receipts(self) -> dict[str, Receipt]:
        file = self._receipts_file()
        if self.place is None and not os.path.exists(file):
            # 0.5.0 named the file after the rule alone.
            file = f"{os.path.dirname(file)}/{self.rule.name}.json"
        return copy_receipts.load(file)

    def _receipts_file(self) -> str:
        if self.place is None:
            folder = os.path.join(self.host.access().service, copy_receipts.FROM_LEADER)
            # With the host's name, a copy of another host's `data` does not overwrite the file.
            return f"{folder}/{self.rule.name}@{self.host.name}.json"
        return f"{self.host.state}/{self.rule.name}@{self.place.replace('/', '@')}.json"

    def _say(self, text: str) -> None:
        log(f"{self.rule.name} from {self.source.name}: {text}")
