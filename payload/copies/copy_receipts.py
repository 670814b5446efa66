"""Records which version of each file a receiver has, and when the leader gave that version out."""

from __future__ import annotations

import glob
import os
from typing import NamedTuple

from forwarder.transfers import data_marks

# Receipts for the leader's files lie beside the data, so that they outlast a reinstall.
FROM_LEADER = "data/.p2p-receipts"


class Receipt(NamedTuple):
    """Holds a version that this host has, and the file that holds it, with its size and time."""

    version: str
    file: str
    stamp: str
    # These are the source's term, and the order of the list that first had this version.
    term: int = 0
    order: int = 0


def stamp_of(path: str) -> str | None:
    try:
        info = os.stat(path)
    except OSError:
        return None
    return f"{info.st_size}-{info.st_mtime_ns}"


def load(file: str) -> dict[str, Receipt]:
    """Reads a file of receipts. Without receipts, files are compared by their checksums."""
    try:
        return {path: Receipt(*one) for path, one in data_marks.read(file).items()}
    except TypeError:
        return {}


def given_out(service: str) -> dict[str, tuple[int, int]]:
    """Returns the term and the order of each file that is still as a leader has sent it."""
    found: dict[str, tuple[int, int]] = {}
    for file in glob.glob(f"{glob.escape(service)}/{FROM_LEADER}/*.json"):
        for path, one in load(file).items():
            if one.stamp == stamp_of(os.path.join(service, path)):
                found[path] = max(found.get(path, (0, 0)), (one.term, one.order))
    return found
