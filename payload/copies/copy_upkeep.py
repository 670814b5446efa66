"""Runs the copier's chores that belong to no rule, beside its jobs."""

from __future__ import annotations

import contextlib
import threading
import time
import traceback
from typing import Callable

from copies.copy_host import Host, log
from copies.standby_former import clear_former_store
from forwarder.leader import tenure
from forwarder.transfers import rating_counts
from forwarder.transfers.rsync_command import Denied

RATINGS_SECONDS, FORMER_STORE_SECONDS = 15, 60


def watch_ratings(host: Host) -> None:
    """The forwarder does this for every listing, but nobody may be asking it for one."""
    if tenure.leads_with_data(host.forwarder_state, host.name):
        rating_counts.watch(host.marks(), host.access(), host.folder)


def repeat(chore: Callable[[Host], None], host: Host, seconds: float) -> None:
    while True:
        try:
            with contextlib.suppress(Denied):  # Transfers are off.
                chore(host)
        except Exception:
            log(traceback.format_exc())
        time.sleep(seconds)


def start_upkeep(host: Host) -> None:
    chores = (watch_ratings, RATINGS_SECONDS), (clear_former_store, FORMER_STORE_SECONDS)
    for chore, seconds in chores:
        threading.Thread(target=repeat, args=(chore, host, seconds), daemon=True).start()
