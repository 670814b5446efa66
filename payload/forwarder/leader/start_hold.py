"""Keeps a successor's services from starting while the old leader relies on its word.

Each answer that the successor has not started extends the old leader's lease. So the successor
records until when that leader's services may run, before it answers, and its own wait until then.
"""

from __future__ import annotations

import math
import time

from forwarder.leader import fence

HOLD_FILE = "start-hold"
# services/runner.py notices the end of a lease, and ends a program, within this time.
STOP_SECONDS = 18.0
MAX_HOLD_SECONDS = fence.CONTACT_SECONDS + STOP_SECONDS


def seconds_left(state: str) -> float:
    """Returns for how long the services have to wait. A longer time is from a jump of the clock."""
    left = fence.seconds_left(state, HOLD_FILE)
    return left if 0 < left <= MAX_HOLD_SECONDS + 1 else 0.0


class StartHold:
    def __init__(self, state: str) -> None:
        self._state = state
        # This says of each peer whether its last answer named itself as the leader.
        self._claims: dict[str, bool] = {}
        # This has the monotonic time until which each peer's services may run. The entry ""
        # is from before a restart.
        self._ends = {"": time.monotonic() + seconds_left(state)}

    def promise(self, peer: str) -> bool:
        """Returns whether the peer may be told that this node has not started."""
        if not self._claims.get(peer, True):
            return True
        self._ends[peer] = time.monotonic() + MAX_HOLD_SECONDS
        self._save()
        return seconds_left(self._state) > MAX_HOLD_SECONDS - 2

    def hear(self, peer: str, claims: bool) -> None:
        """Shortens the hold for a peer that has stepped down, and ends it for a follower."""
        claimed, self._claims[peer] = self._claims.get(peer), claims
        if peer in self._ends and not claims and claimed is not False:
            end = time.monotonic() + STOP_SECONDS if claimed else -math.inf
            self._ends[peer] = min(self._ends[peer], end)
            self._save()

    def _save(self) -> None:
        fence.set_lease(self._state, max(self._ends.values()) - time.monotonic(), HOLD_FILE)
