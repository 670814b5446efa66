"""
Stops an isolated leader's services before a failover can replace the leader (`p2p:failover.fence`).

The leader's forwarder renews a lease while voters answer its pings. services/runner.py stops the
services when the lease expires, which also happens if the forwarder dies. The expiry time is stored
as the mtime of an empty file, which can be set even on a full disk.

Example: a failover needs 900 s without the leader. hub-1 is cut off, so its lease ends after 840 s,
and its training loop has stopped before hub-2 starts one.
Rules: components/fleet/leader/README.md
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
    """
    Holds the fence's settings. components/features/failover/fence.ts puts them in the list of
    nodes.
    """

    # The services stop once `quorum` witnesses may have been without the leader for this long.
    seconds: float
    standby: str  # A failover makes this host the new leader.
    witnesses: tuple[str, ...]  # A failover asks these voters whether the leader is gone.
    quorum: int


class Contact(NamedTuple):
    """Describes a peer's last answer to the leader's ping."""

    at: float  # The answer arrived at this monotonic time.
    missed: float = 0.0  # The peer had not reached the leader's daemon for this many seconds.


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
    """
    Returns the later of two times: when a failover first becomes possible, and when the leader
    loses contact with the peers that would tell it about a successor.
    """
    never = Contact(-math.inf)
    found = [contacts.get(name, never) for name in terms.witnesses]
    # A failover needs a quorum of witnesses, so take the quorum-th earliest time.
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
    """Sets the lease to expire `seconds` from now, which also corrects for a clock jump."""
    path, end = os.path.join(state, name), time.time() + seconds
    if abs(seconds - seconds_left(state, name)) > 1:
        with contextlib.suppress(OSError), open(path, "ab"):
            os.utime(path, (end, end))


def lift(state: str) -> None:
    with contextlib.suppress(OSError):
        os.unlink(os.path.join(state, LEASE_FILE))
