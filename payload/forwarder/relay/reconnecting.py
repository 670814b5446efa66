"""A connection to a relay that is made again for as long as it is wanted. What a relay is like is its link's business."""
import asyncio, time
from forwarder.http.dial import Failed
from forwarder.relay.carrier import Carrier

# Seconds between two attempts: the first, and the longest.
SOON, LATE = 0.25, 5.0


class ReconnectingLink:
    """`problem` says why there is no connection now, `path` how the last one leads to the relay."""

    def __init__(self, fleet, relay):
        self.fleet, self.relay = fleet, relay
        self.carrier = Carrier(fleet.name, self, fleet.door.make)
        self.problem, self.path = "not connected yet", None

    async def stay(self):
        """Connects, calls `connected`, and returns why it has ended. @raises Failed"""
        raise NotImplementedError

    async def run(self):
        pause = SOON
        while True:
            began = time.monotonic()
            try:
                self.end(await self.stay())
            except Failed as failure:
                self.end(str(failure))
            except Exception as mistake:  # One of ours costs one connection, not all that would follow.
                self.end("%s: %s" % (type(mistake).__name__, mistake))
            pause = SOON if time.monotonic() - began > LATE else min(LATE, pause * 2)
            await asyncio.sleep(pause)

    def connected(self, path):
        self.path, self.problem = path, None
        self.fleet.events.add("relay", peer=self.relay, path=path, reason="connected")

    def end(self, reason):
        was_up = self.problem is None
        self.path, self.problem = None, reason
        if was_up:
            self.fleet.events.add("relay", peer=self.relay, reason="lost: %s" % reason)
        self.carrier.lose("the connection to the relay %s ended: %s" % (self.relay, reason))

    def stop(self):
        self.end("not used any more")
