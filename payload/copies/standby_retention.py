"""
The leader replaces and deletes files, sometimes by mistake. This decides when the standby (its
backup host) may discard the old version.
Example: a clean-up deletes an old training file, whose backup expires after `keepDays`. The backup
of a deleted champion stays until an operator accepts that deletion.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import os
import re
from typing import Iterable, NamedTuple

from forwarder.transfers.transfer_listing import Entry

TRAINING_FILES = "data/training/"
GAMES = ("data/games/", "data/selfplay/")
# A champion is a promoted model. Names with a timestamp are checkpoints, which clean-ups remove.
CHAMPION = re.compile(r"models/canonical_(?!.*_\d{8}_\d{6}).*\.pth")
# Deleting fewer files than this needs an operator's acceptance only if they are irreplaceable.
MANY_FILES = 5


class RetainedFile(NamedTuple):
    """Describes a file that the leader has deleted. It is an entry of `deleted.json`."""

    path: str  # `path` is where the leader had it, and `file` is where the standby keeps it.
    file: str
    sha256: str
    size: int
    modified: float  # Its mtime on the leader. `vanished` is when the deletion was noticed.
    vanished: float
    irreplaceable: bool  # It has games, ratings or a champion, so it is never purged for space.
    unaccepted: bool  # It does not expire until an operator accepts its deletion.


class ContentSize(NamedTuple):
    """Says how much content a file has. standby_content.py measures it."""

    size: int  # A database's free pages do not count.
    rows: int = 0
    records: int = 0  # Only games and ratings count, since larger tables could hide their loss.


def may_discard(
    version: RetainedFile | ContentSize,
    *,
    successor: ContentSize | None = None,
    expiry: float = float("-inf"),
    needs_space: bool = False,
) -> bool:
    """
    Decides whether a version of a file may be discarded:
    - A current version may, if its `successor` has at least half as much content.
    - A retained file may, if it was deleted before `expiry` and awaits no operator's acceptance.
    - A retained training file may also be purged early, if the disk `needs_space`.
    """
    if isinstance(version, ContentSize):
        return successor is not None and not any(map(has_halved, successor, version))
    if version.vanished < expiry and not version.unaccepted:
        return True
    return needs_space and version.path.startswith(TRAINING_FILES) and not version.irreplaceable


def has_halved(amount: int, before: int) -> bool:
    return 2 * amount < before


def is_game_or_champion(path: str) -> bool:
    return path.startswith(GAMES) or bool(CHAMPION.fullmatch(path))


def large_deletion(deleted: list[RetainedFile], remaining: Iterable[Entry]) -> set[RetainedFile]:
    """
    Returns the deletions that look accidental, which an operator has to accept: irreplaceable
    files, and most of a folder including its newest file. A routine clean-up spares the newest.
    """
    large = {one for one in deleted if one.irreplaceable}
    for folder in {os.path.dirname(one.path) for one in deleted}:
        files = [one for one in deleted if os.path.dirname(one.path) == folder]
        times = [one.modified for one in remaining if os.path.dirname(one.path) == folder]
        has_newest = max(one.modified for one in files) >= max(times, default=0)
        if len(files) >= max(MANY_FILES, len(times) + 1) and has_newest:
            large.update(files)
    return large


def purgeable(files: list[RetainedFile]) -> list[list[RetainedFile]]:
    """Returns the files that may be purged early, in purge order, grouped by identical content."""

    def order(one: RetainedFile) -> tuple[bool, float, float]:
        return one.unaccepted, one.vanished, one.modified

    by_content: dict[str, list[RetainedFile]] = {}
    for one in sorted(files, key=order):
        by_content.setdefault(one.sha256, []).append(one)
    groups = [
        group
        for group in by_content.values()
        if all(may_discard(one, needs_space=True) for one in group)
    ]
    return sorted(groups, key=lambda group: order(group[-1]))
