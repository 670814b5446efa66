"""Decides whether a file on the standby may go or be replaced. Pure."""

from __future__ import annotations

import os
import re
from typing import Iterable, NamedTuple

from forwarder.transfers.transfer_listing import Entry

TRAINING_FILES = "data/training/"
GAMES = ("data/games/", "data/selfplay/")
# A name with a date and a time is that of a checkpoint, which the team's clean-ups remove.
CHAMPION = re.compile(r"models/canonical_(?!.*_\d{8}_\d{6}).*\.pth")
# Fewer files than this are a large deletion only if they are irreplaceable.
MANY_FILES = 5


class KeptFile(NamedTuple):
    """
    Describes a file that the leader no longer has. payload/agent/facts/copy_status.py reads these
    too.
    """

    # These are its path on the leader, and its place in the store.
    path: str
    file: str
    sha256: str
    size: int
    # These say when the leader last wrote it, and when the standby first missed it.
    modified: float
    vanished: float
    # It has games, ratings or a champion, so it never goes early.
    irreplaceable: bool
    # It is part of a large deletion that nobody has accepted, so it does not expire.
    unaccepted: bool


class Holding(NamedTuple):
    """Says how much a file holds. standby_holding.py measures that."""

    # A database's free pages do not count.
    size: int
    rows: int = 0
    # These are the rows of its games and ratings, which may be few beside those of their moves.
    records: int = 0


def may_go(
    version: KeptFile | Holding,
    *,
    successor: Holding | None = None,
    expiry: float = float("-inf"),
    makes_room: bool = False,
) -> bool:
    """
    Decides every removal and replacement. A version in use may go only for a `successor` that holds
    at least half as much; otherwise it becomes a kept file. That may go if it vanished before
    `expiry`, and needs nobody's acceptance. Only a kept training file may go earlier, if that
    `makes_room` at the cap.
    """
    if isinstance(version, Holding):
        return successor is not None and not any(map(has_halved, successor, version))
    if version.vanished < expiry and not version.unaccepted:
        return True
    return makes_room and version.path.startswith(TRAINING_FILES) and not version.irreplaceable


def has_halved(amount: int, before: int) -> bool:
    return 2 * amount < before


def is_game_or_champion(path: str) -> bool:
    return path.startswith(GAMES) or bool(CHAMPION.fullmatch(path))


def large_deletion(gone: list[KeptFile], left: Iterable[Entry]) -> set[KeptFile]:
    """
    Returns the files whose deletion a person has to accept: irreplaceable ones, and most of a
    folder if the newest file is among them. A clean-up leaves the newest file.
    """
    large = {one for one in gone if one.irreplaceable}
    for folder in {os.path.dirname(one.path) for one in gone}:
        files = [one for one in gone if os.path.dirname(one.path) == folder]
        times = [one.modified for one in left if os.path.dirname(one.path) == folder]
        has_newest = max(one.modified for one in files) >= max(times, default=0)
        if len(files) >= max(MANY_FILES, len(times) + 1) and has_newest:
            large.update(files)
    return large


def expendable(files: list[KeptFile]) -> list[list[KeptFile]]:
    """Returns what may go at the cap, in its order. Files of one content go together."""

    def order(one: KeptFile) -> tuple[bool, float, float]:
        return one.unaccepted, one.vanished, one.modified

    by_content: dict[str, list[KeptFile]] = {}
    for one in sorted(files, key=order):
        by_content.setdefault(one.sha256, []).append(one)
    groups = [
        same for same in by_content.values() if all(may_go(one, makes_room=True) for one in same)
    ]
    return sorted(groups, key=lambda same: order(same[-1]))
