"""Decides what the standby keeps of the files that the leader no longer has. Pure."""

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


def expired(files: list[KeptFile], before: float) -> list[KeptFile]:
    return [one for one in files if one.vanished < before and not one.unaccepted]


def expendable(files: list[KeptFile]) -> list[list[KeptFile]]:
    """Returns what may go when space is short, in its order. Files of one content go together."""

    def order(one: KeptFile) -> tuple[bool, float, float]:
        return not one.path.startswith(TRAINING_FILES), one.vanished, one.modified

    by_content: dict[str, list[KeptFile]] = {}
    for one in sorted(files, key=order):
        by_content.setdefault(one.sha256, []).append(one)
    groups = [same for same in by_content.values() if not any(one.irreplaceable for one in same)]
    return sorted(groups, key=lambda same: order(same[-1]))
