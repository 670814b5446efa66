"""
The standby keeps the leader's games only in the room that its other files do not need. This refuses
games that would take that room, and gives it back when those files grow. A chosen standby also
keeps its games below a mark, five points under the limit at which its daemon gets no more jobs.
Example: 10 GB are left below the cap, and the largest training file has 3 GB. A games database of
8 GB is refused, because that file's next version would not fit beside it.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import os

from copies.copy_host import Host, log
from copies.copy_receipts import Receipt, load_current
from copies.copy_rules import CopyError, Rule, size_text
from copies.copy_source import Source
from copies.copy_space import CAP_PERCENT, disk_usage, space_below_cap
from copies.standby_manifest import Manifest
from copies.standby_retention import GAMES, purgeable
from copies.standby_spares import spares
from copies.standby_store import LATEST, Store, remove
from copies.standby_trash import Trash, bytes_freed
from forwarder.transfers.transfer_listing import Entry

NO_ROOM = f"the other files need the room below the cap of {CAP_PERCENT} %; free some space"
POINTS_BELOW_JOB_LIMIT = 5


def sizes_in(manifest: Manifest) -> dict[str, int]:
    files = {path: manifest.object_of(item) for path, item in manifest.files.items()}
    return {path: os.path.getsize(file) for path, file in files.items() if os.path.exists(file)}


def shortfall(store: Store, needed: int) -> int:
    """Returns how many of these bytes would pass the cap, even without the spare copies."""
    excess = needed - space_below_cap(store.folder)
    return excess - bytes_freed(one.file for one in spares(store)) if excess > 0 else excess


def require_room_for_games(store: Store, entry: Entry) -> None:
    """Raises CopyError unless any other file can still be replaced once these games are here."""
    sizes = sizes_in(Manifest(store))
    largest = max((size for path, size in sizes.items() if not path.startswith(GAMES)), default=0)
    # The earlier version of these games stays until the new one has arrived.
    if shortfall(store, entry.size + max(0, largest - sizes.get(entry.path, 0))) > 0:
        raise CopyError("disk", f"{size_text(entry.size)} more do not fit: {NO_ROOM}")


def space_below_mark(host: Host, store: Store) -> tuple[int, str]:
    """Returns the bytes left below a chosen standby's mark, and a text that explains it."""
    (total, used, _), percent = disk_usage(store.folder), host.disk_percent()
    mark = percent - POINTS_BELOW_JOB_LIMIT
    why = f"a chosen standby keeps games only up to {mark} % disk, so that it still gets jobs"
    return total * mark // 100 - used, why


def require_room_below_mark(host: Host, store: Store, entry: Entry) -> None:
    room, why = space_below_mark(host, store)
    if entry.size > room:
        raise CopyError("disk", f"{size_text(entry.size)} more do not fit: {why}")


def room_needed(entries: list[Entry], held: dict[str, int], most: int) -> int:
    """Returns the room that these files take to arrive one by one, without those beyond `most`."""
    growth = peak = 0
    for entry in entries:
        if growth + entry.size <= most:
            peak = max(peak, growth + entry.size)
            growth += entry.size - held.get(entry.path, 0)
    return peak


def still_on_leader(manifest: Manifest, entry: Entry, receipt: Receipt | None) -> bool:
    """
    Tells whether the leader has these games as the copy has them, or more. A file of the same size
    proves nothing, because deleting rows does not shrink a database.
    """
    item = manifest.files[entry.path]
    is_same = receipt is not None and (receipt.version, receipt.stamp) == (
        entry.version,
        item.stamp,
    )
    # A version begins with the size of the file itself. `entry.size` includes the WAL.
    size = entry.version.partition("-")[0]
    return is_same or (size.isdigit() and int(size) > os.path.getsize(manifest.object_of(item)))


def make_room(host: Host, source: Source, rule: Rule, entries: list[Entry]) -> None:
    """
    Drops the games of `rule` from the copy until these files fit, but never a last copy. Call it
    with the store's lock. Raises CopyError and SourceBusy.
    """
    store = Store(host.access().service)
    if not entries or shortfall(store, sum(one.size for one in entries)) <= 0:
        return
    manifest = Manifest(store)
    games = droppable_games(host, source, rule, manifest)
    room = space_below_cap(store.folder) + bytes_freed(one.file for one in spares(store))
    kept = sum(group[0].size for group in purgeable(Trash(store).files))
    missing = room_needed(entries, sizes_in(manifest), room + sum(games.values()) + kept) - room
    drop_games(store, manifest, games, missing, NO_ROOM)


def return_below_mark(host: Host, source: Source, rule: Rule) -> None:
    """Drops games like `make_room`, until the disk is below a chosen standby's mark again."""
    store = Store(host.access().service)
    room, why = space_below_mark(host, store)
    if room < 0:
        manifest = Manifest(store)
        drop_games(store, manifest, droppable_games(host, source, rule, manifest), -room, why)


def droppable_games(host: Host, source: Source, rule: Rule, manifest: Manifest) -> dict[str, int]:
    """Returns the size of each file of games in the copy that the leader still has."""
    held = sizes_in(manifest)
    if not manifest.is_current or not any(path.startswith(GAMES) for path in held):
        return {}
    receipts = load_current(host, rule, LATEST, set(held))
    return {
        one.path: held[one.path]
        for one in source.list_files(rule).entries
        if one.path in held and still_on_leader(manifest, one, receipts.get(one.path))
    }


def drop_games(
    store: Store, manifest: Manifest, games: dict[str, int], needed: int, why: str
) -> None:
    """Frees these bytes. The games then count as missing, and not as deleted by the leader."""
    while needed > 0 and games:
        sufficient = [path for path in games if games[path] >= needed]
        path = min(sufficient, key=games.__getitem__, default=max(games, key=games.__getitem__))
        needed -= games.pop(path)
        del manifest.files[path]
        coverage = manifest.coverage.setdefault("games", {"at": None, "bytes": 0, "missing": {}})
        coverage["missing"][path] = f"{path}: {why}"
        manifest.save()
        remove(os.path.join(store.latest, path))
        log(f"{path} is no longer kept: {why}")
