"""
Delays a new leader's services, so that they never run at the same time as the old leader's.

The old leader's services run under a lease (fence.py). The old leader pings the new one, and renews
the lease for CONTACT_SECONDS whenever the reply is "I have not started yet". That reply is thus a
promise to wait. Before sending it, the new leader saves a "hold" in its state folder (`state`): the
time until which its own services must not start.

Example: a move to hub-2 is held, and hub-2 answers "not started" at 12:00:00. If its daemon starts
a second later, its training loop still waits until 12:00:38.
Rules: components/fleet/leader/README.md
"""

from __future__ import annotations

import math
import time

from forwarder.leader import fence

HOLD_FILE = "start-hold"
# services/runner.py notices an expired lease and stops its service within this time.
STOP_SECONDS = 18.0
MAX_HOLD_SECONDS = fence.CONTACT_SECONDS + STOP_SECONDS


def seconds_left(state: str) -> float:
    """Returns how many seconds the services must still wait."""
    left = fence.seconds_left(state, HOLD_FILE)
    # A hold above the maximum (with 1 s of tolerance) comes from a clock jump, so ignore it.
    return left if 0 < left <= MAX_HOLD_SECONDS + 1 else 0.0


class StartHold:
    def __init__(self, state: str) -> None:
        self._state = state
        # For each peer, store whether it called itself the leader in its last ping reply.
        self._peer_leads: dict[str, bool] = {}
        # For each peer, store the monotonic time until which its services may run. The key ""
        # stands for the hold that was saved before this process started.
        self._hold_ends = {"": time.monotonic() + seconds_left(state)}

    def promise(self, peer: str) -> bool:
        """Extends the hold if `peer` may be leading. Returns whether the promise may be sent."""
        if not self._peer_leads.get(peer, True):
            return True
        self._hold_ends[peer] = time.monotonic() + MAX_HOLD_SECONDS
        self._save()
        # Read the hold back, since saving can fail silently. Allow 2 s for inaccuracy and delay.
        return seconds_left(self._state) > MAX_HOLD_SECONDS - 2

    def hear(self, peer: str, leads: bool) -> None:
        """Records whether a peer's ping reply says that it leads. If not, shortens the hold."""
        led_before, self._peer_leads[peer] = self._peer_leads.get(peer), leads
        if peer in self._hold_ends and not leads and led_before is not False:
            # A peer that has just stepped down needs time to stop. A follower needs none.
            end = time.monotonic() + STOP_SECONDS if led_before else -math.inf
            self._hold_ends[peer] = min(self._hold_ends[peer], end)
            self._save()

    def _save(self) -> None:
        fence.set_lease(self._state, max(self._hold_ends.values()) - time.monotonic(), HOLD_FILE)
