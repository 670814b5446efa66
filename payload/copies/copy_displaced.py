"""Keeps a worker's own newer file before a copy from the leader takes its place."""

from __future__ import annotations

import os
import shutil

from copies import copy_landing as landing
from copies.copy_host import Host, log
from copies.copy_receipts import given_out
from copies.copy_room import Limit, reserve
from copies.copy_rules import Problem
from copies.copy_staging import staging
from copies.standby_holding import may_replace
from copies.standby_store import remove, sync
from forwarder.transfers.transfer_listing import COMPANIONS, Entry, log_of

# The daemon and the training loop look for no models, games or training files here.
# payload/agent/facts/copy_status.py and payload/drain/data_files.py have the same folder.
DISPLACED = "data/displaced"


def is_worth_keeping(host: Host, entry: Entry, target: str, arrived: str) -> bool:
    """Tells whether no leader has sent `target`, and it is not older than the leader's file."""
    # Replacing a link leaves the file behind it alone.
    if os.path.islink(target) or not os.path.isfile(target):
        return False
    logs = [target + "-wal"] if log_of(target) else []
    if not logs and entry.path in given_out(host.access().service):
        return False
    if max(map(os.path.getmtime, [target, *logs])) >= entry.modified:
        return True
    # What a move has left behind must outlast the new leader's first export, of its few games.
    return host.marks().has_led and not may_replace(target, arrived)


def keep_if_newer(host: Host, entry: Entry, target: str, arrived: str) -> None:
    """
    Keeps such a file in place of the one kept before for its path. Raises Problem and OSError; the
    file must then not be replaced.
    """
    if not is_worth_keeping(host, entry, target, arrived):
        return
    if landing.leftovers(target):
        landing.require_closed(target)
        landing.recover(target)
    kept = landing.destination(host.access(), None, f"{DISPLACED}/{entry.path}")
    os.makedirs(os.path.dirname(kept), exist_ok=True)
    with staging(host.state, os.path.dirname(kept)) as stage:
        link_or_copy_within_cap(host, target, stage + "/part")
        for ending in COMPANIONS:
            remove(kept + ending)
        os.replace(stage + "/part", kept)
    sync(os.path.dirname(kept))
    log(f"{entry.path} was this host's own, and is kept in {DISPLACED}")


def link_or_copy_within_cap(host: Host, source: str, target: str) -> None:
    try:
        os.link(source, target)
    except OSError:
        try:
            with reserve(host, target, Limit.CAP, os.path.getsize(source)):
                shutil.copy2(source, target)
        except Problem as problem:
            text = f"the file here is newer, and cannot be kept in {DISPLACED}: {problem}"
            raise Problem(problem.kind, text) from None
        sync(target)
