"""Connections that are kept for the next request."""
import time
from forwarder.http.wire import Wire


class Pool:
    """
    `connect(make)` opens a wire. Idle ones are used again for `idle` seconds, the youngest first.
    The youngest is kept for `youngest_seconds()` if that is longer.
    """

    def __init__(self, connect, connections, idle=20, most_idle=8, youngest_seconds=lambda: 0):
        self.connect, self.connections, self.idle_seconds, self.most_idle = connect, connections, idle, most_idle
        self.youngest_seconds = youngest_seconds
        self.idle = []

    async def take(self, fresh=False):
        """(wire, used before)"""
        while self.idle and not fresh:
            wire, _ = self.idle.pop()
            wire.woken = None
            if wire.lost or wire.eof or wire.buffer:
                wire.abort("closed while idle")
            elif time.monotonic() > wire.deadline:
                wire.close()
            else:
                wire.deadline = None
                return wire, True
        wire = await self.connect(lambda: Wire(closed=self._closed))
        self.connections.others.add(wire)
        return wire, False

    def give(self, wire):
        """Takes a wire back whose answer was read to the end."""
        wire.rest()
        if wire.lost or wire.eof or wire.buffer or len(self.idle) >= self.most_idle:
            wire.abort("not needed any more")
            return
        wire.patience = None
        for older, since in self.idle[-1:]:
            older.deadline = since + self.idle_seconds
        wire.deadline = time.monotonic() + max(self.idle_seconds, self.youngest_seconds())
        wire.woken = self._woken
        self.idle.append((wire, time.monotonic()))

    def clear(self, reason):
        """Nothing that is idle now is used again; what is under way ends where it is."""
        idle, self.idle = self.idle, []
        for wire, _ in idle:
            wire.abort(reason)

    def _woken(self, wire):
        # An idle connection has nothing to say: it ended, or it is out of step.
        self.idle = [entry for entry in self.idle if entry[0] is not wire]
        wire.woken = None
        wire.abort("closed while idle")

    def _closed(self, wire):
        self.connections.leave(wire)
        self.idle = [entry for entry in self.idle if entry[0] is not wire]
