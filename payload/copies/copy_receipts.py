"""
Each sync has to know which files it already has. A receipt records the source's version of a
received file, and the local file's size and mtime, so that unchanged files need no checksum.
Example: somebody overwrites a received model on gpu-1. It no longer matches its receipt, so the
next sync fetches it again.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import glob
import os
from typing import NamedTuple

from copies.copy_host import Host
from copies.copy_rules import Rule
from forwarder.transfers import data_marks

# Receipts for the leader's files lie beside the data, so that they outlast a reinstall.
FROM_LEADER = "data/.p2p-receipts"


class Position(NamedTuple):
    """Orders file versions by leadership term, then by the sequence number of the file listing."""

    term: int = 0
    order: int = 0


class Receipt(NamedTuple):
    """Says which local `file` holds a source's `version`. `stamp` is that file's size and mtime."""

    version: str
    file: str
    stamp: str
    term: int = 0  # `term` and `order` are the Position at which this version was copied.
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


def file_for(host: Host, rule: Rule, folder: str | None) -> str:
    """Returns the file with a job's receipts. `folder` is the job's `target_folder`."""
    if folder is None:
        # Include the host's name, so that receipts copied from another host cannot replace ours.
        return os.path.join(host.access().service, FROM_LEADER, f"{rule.name}@{host.name}.json")
    return f"{host.state}/{rule.name}@{folder.replace('/', '@')}.json"


def load_current(
    host: Host, rule: Rule, folder: str | None, listed: set[str]
) -> dict[str, Receipt]:
    """Reads a job's receipts, and drops those of files that the source no longer lists."""
    file, service = file_for(host, rule, folder), host.access().service
    if folder is None and not os.path.exists(file):
        # Version 0.5.0 named the file after the rule alone.
        file = f"{os.path.dirname(file)}/{rule.name}.json"
    return {
        path: receipt
        for path, receipt in load(file).items()
        # Keep the receipts of files that the leader deleted, so that a restore deletes them too.
        if path in listed or (folder is None and os.path.exists(os.path.join(service, path)))
    }


def files_from_leaders(service: str) -> list[str]:
    return glob.glob(f"{glob.escape(service)}/{FROM_LEADER}/*.json")


def forget_terms_above(service: str, term: int) -> None:
    """Gives term 0 to the files that came in a higher term, which was another installation's."""
    for file in files_from_leaders(service):
        receipts = load(file)
        lowered = {path: one._replace(term=0) for path, one in receipts.items() if one.term > term}
        if lowered:
            data_marks.write(file, {**receipts, **lowered})


def received_positions(service: str) -> dict[str, Position]:
    """Returns the Position of each file that came from a leader and has not changed since."""
    found: dict[str, Position] = {}
    for file in files_from_leaders(service):
        for path, one in load(file).items():
            if one.stamp == stamp_of(os.path.join(service, path)):
                found[path] = max(found.get(path, Position()), Position(one.term, one.order))
    return found
