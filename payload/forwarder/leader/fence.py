"""
Limits how long the leader's services may run while it is cut off (`p2p:failover.fence`).

The forwarder renews a lease, and the services' runners stop when it ends. So they also stop if
the forwarder dies, because the voters then miss the leader too. The lease's end is the time of an
empty file, which can be set on a full disk.
"""

from __future__ import annotations

import contextlib
import math
import os
import time
from typing import NamedTuple

LEASE_FILE = "leader-lease"
# A peer that has not answered for this long is out of contact. Pings come every few seconds.
CONTACT_SECONDS = 20.0


class Terms(NamedTuple):
    """Says when the leader can be replaced. components/failover/fence.ts puts it into the list."""

    # The services stop once a quorum of the witnesses may have missed the leader for this long.
    seconds: float
    standby: str
    # A failover asks these voters.
    witnesses: tuple[str, ...]
    quorum: int


class Contact(NamedTuple):
    """Holds the last answer of a peer, with its time on the monotonic clock."""

    at: float
    # By then, the peer had missed the leader's daemon for this many seconds.
    missed: float = 0.0


def terms_in(document: dict[str, object]) -> Terms | None:
    """Reads the fence's terms from the list of nodes. Returns None if it has no valid ones."""
    leader = document.get("leader")
    found = leader.get("fence") if isinstance(leader, dict) else None
    if not isinstance(found, dict):
        return None
    try:
        witnesses = tuple(map(str, found["witnesses"]))
        terms = Terms(
            float(found["seconds"]), str(found["standby"]), witnesses, int(found["quorum"])
        )
    except (KeyError, TypeError, ValueError, OverflowError):
        return None
    return terms if 0 < terms.quorum <= len(witnesses) and 0 < terms.seconds < math.inf else None


def lease_end(terms: Terms, contacts: dict[str, Contact]) -> float:
    """Returns until when the leader cannot be replaced, or would hear of its successor."""
    never = Contact(-math.inf)
    found = [contacts.get(name, never) for name in terms.witnesses]
    # A failover needs a quorum, so the last witness of the earliest quorum counts.
    missed_since = sorted(one.at - one.missed for one in found)[terms.quorum - 1]
    silent_since = sorted(one.at for one in found)[terms.quorum - 1]
    in_contact = max(silent_since, contacts.get(terms.standby, never).at)
    return max(missed_since + terms.seconds, in_contact + min(CONTACT_SECONDS, terms.seconds))


def seconds_left(state: str, name: str = LEASE_FILE) -> float:
    """Returns the seconds left of the lease: negative after its end, infinite without a fence."""
    try:
        return os.path.getmtime(os.path.join(state, name)) - time.time()
    except OSError:
        return math.inf


def set_lease(state: str, seconds: float, name: str = LEASE_FILE) -> None:
    """Lets the lease end in so many seconds. After a jump of the clock, this corrects the file."""
    path, end = os.path.join(state, name), time.time() + seconds
    if abs(seconds - seconds_left(state, name)) > 1:
        with contextlib.suppress(OSError), open(path, "ab"):
            os.utime(path, (end, end))


def lift(state: str) -> None:
    with contextlib.suppress(OSError):
        os.unlink(os.path.join(state, LEASE_FILE))
