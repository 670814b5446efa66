"""All streams of this host over one relay. What a relay is like is its link's business."""
import asyncio, collections, os
from forwarder.http.dial import Failed
from forwarder.relay.stream import CREDIT, EVERY, OPEN, OPENED, RESET, Stream, pack, text, unpack

# Seconds in which a relay has refused all that was sent to a node that is not there.
REFUSAL = 1.0


class Carrier:
    """
    `link.send(peer, frame)` hands a frame to the relay, and `link.is_congested()` says that it should wait. `accept`
    makes the protocol for a stream that another node opens.
    """

    def __init__(self, name, link, accept):
        self.name, self.link, self.accept = name, link, accept
        self.streams = {}
        self._opening = {}
        # Streams that may have something to send: each sends one frame at a time, so that none waits for a large one.
        self._ready, self._is_flushing = collections.OrderedDict(), False

    async def open(self, peer, make):
        """A protocol that is connected to the peer's forwarder. @raises Failed"""
        number = int.from_bytes(os.urandom(8), "big") | 1
        opened = asyncio.get_event_loop().create_future()
        self._opening[peer, number] = opened, make
        self.send(peer, pack(OPEN, number, 0, self.name))
        try:
            return await opened
        except asyncio.CancelledError:
            if opened.done() and not opened.cancelled() and opened.exception() is None:
                opened.result().abort("nobody waits for it any more")
            raise
        finally:
            self._opening.pop((peer, number), None)

    def received(self, frame):
        """A frame for this host. @raises ValueError"""
        kind, number, count, peer, start = unpack(frame)
        data = memoryview(frame)[start:]
        stream = self.streams.get((peer, number))
        if number == EVERY:
            self.lose(text(data), peer)
        elif kind == OPEN:
            # A relay may deliver it twice to a node that has just connected anew.
            if stream is None:
                self._take_in(peer, number)
        elif stream is not None and kind != OPENED:
            stream.received(kind, count, data)
        elif (peer, number) in self._opening:
            opened, make = self._opening.pop((peer, number))
            if opened.done():
                self._refuse(peer, number, count)
            elif kind == OPENED:
                protocol = make()
                self._connect(peer, number, protocol)
                opened.set_result(protocol)
            else:
                opened.set_exception(Failed(text(data) or "refused"))
        elif stream is None and kind not in (CREDIT, RESET):
            self._refuse(peer, number, count)

    def ready(self, stream):
        self._ready[stream] = True
        self.flush()

    def flush(self):
        """Sends what may be sent now. To be called when the link is no longer congested."""
        if self._is_flushing:
            return
        self._is_flushing = True
        try:
            while self._ready and not self.link.is_congested():
                stream, _ = self._ready.popitem(last=False)
                frame = stream.next_frame()
                if frame is not None:
                    self._ready[stream] = True
                    self.link.send(stream.peer, frame)
        finally:
            self._is_flushing = False

    def send(self, peer, frame):
        self.link.send(peer, frame)

    def forget(self, stream):
        self.streams.pop((stream.peer, stream.number), None)
        self._ready.pop(stream, None)

    def lose(self, reason, peer=None):
        """The link has ended, and with it whatever was under way; with a peer: whatever was under way with that one."""
        _end(self._under_way(peer), reason)

    def refused(self, peer, number, count, reason):
        """
        The relay has no such node. What it took for that one just before is lost without a word, so nobody would answer
        it. What was sent later is refused too, one by one, and can be sent again.
        """
        self.received(pack(RESET, number, count, peer, reason))
        asyncio.get_event_loop().call_later(REFUSAL, _end, self._under_way(peer), text(reason))

    def _under_way(self, peer):
        """Streams, and those that are being opened."""
        streams = [stream for stream in self.streams.values() if peer in (None, stream.peer)]
        return streams, [opened for (other, _), (opened, _) in self._opening.items() if peer in (None, other)]

    def _take_in(self, peer, number):
        stream = self._connect(peer, number, self.accept())
        if not stream.is_closing():
            self.send(peer, pack(OPENED, number, 0, self.name))

    def _connect(self, peer, number, protocol):
        stream = self.streams[peer, number] = Stream(self, peer, number, protocol)
        protocol.connection_made(stream)
        return stream

    def _refuse(self, peer, number, count):
        self.send(peer, pack(RESET, number, count, self.name, b"the other forwarder was restarted"))


def _end(under_way, reason):
    streams, opening = under_way
    for stream in streams:
        stream.lose(reason)
    for opened in opening:
        if not opened.done():
            opened.set_exception(Failed(reason))
