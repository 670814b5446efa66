"""A byte stream between two nodes' mailboxes that looks like a TCP connection: what is above it knows no difference."""
import asyncio, collections, struct

OPEN, OPENED, DATA, CREDIT, END, RESET = range(1, 7)
# Kind, stream, and how many data frames the sender has sent on it before; then its name with its length.
HEAD = struct.Struct("!BQIB")
# In the place of a stream: all streams with that node.
EVERY = 0
# Bytes of one data frame, and those that a sender may have under way until the receiver has used them.
PIECE = 60 << 10
WINDOW = 1 << 20
LONGEST_REASON = 200
SMALL = 4 << 10


class Untouched(ConnectionResetError):
    """It ended before anything of the last request had arrived: that one may be sent again, whatever it is."""

    is_untouched = True


def pack(kind, number, count, sender, data=b""):
    return b"".join((HEAD.pack(kind, number, count, len(sender)), sender, data))


def unpack(frame):
    """(kind, stream, count, sender, where its data begins). @raises ValueError"""
    if len(frame) < HEAD.size:
        raise ValueError("a frame without a head")
    kind, number, count, length = HEAD.unpack_from(frame)
    start = HEAD.size + length
    if not OPEN <= kind <= RESET or not length or len(frame) < start:
        raise ValueError("a frame that cannot be read")
    return kind, number, count, frame[HEAD.size: start], start


def text(data):
    """A reason that another node gives."""
    return bytes(data[:LONGEST_REASON]).decode("ascii", "replace")


class Stream(asyncio.Transport):
    """One end. `carrier` sends its frames; `peer` is the name at the other end."""

    def __init__(self, carrier, peer, number, protocol):
        super().__init__()
        self.carrier, self.peer, self.number = carrier, peer, number
        self._protocol = protocol
        self._high = WINDOW // 16
        self._pending, self._credit = bytearray(), WINDOW
        # Data frames that were sent, and how many of them when the other side was heard last.
        self._sent = self._answered = 0
        self._arrived, self._owed, self._held = 0, 0, collections.deque()
        self._window = WINDOW
        self._is_paused = self._is_full = self._is_gone = False
        # Whole pieces after which the rest waits a moment, because whoever writes may write more.
        self._gathering = 0
        # Our last byte is written, and told to the other side; nobody here reads any more.
        self._is_ending = self._has_ended = self._is_closed = False
        # The other side's last byte has come, and was told to the protocol.
        self._is_eof = self._told_eof = False

    # --- what asyncio's protocols call -------------------------------------------------

    def get_extra_info(self, name, default=None):
        return default

    def set_protocol(self, protocol: asyncio.BaseProtocol) -> None:
        self._protocol = protocol

    def is_closing(self):
        return self._is_gone or self._is_ending

    def set_write_buffer_limits(self, high=None, low=None):
        """More is wanted as soon as less than a piece is left, whatever `low` says."""
        self._high = WINDOW // 16 if high is None else high

    def get_write_buffer_size(self):
        return len(self._pending)

    def write(self, data):
        if self._is_gone or self._is_ending or not data:
            return
        self._pending += data
        self.carrier.ready(self)
        if len(self._pending) > self._high and not self._is_full:
            self._is_full = True
            self._protocol.pause_writing()

    def can_write_eof(self):
        return True

    def write_eof(self):
        self._is_ending = True
        self.carrier.ready(self)

    def pause_reading(self):
        self._is_paused = True

    def resume_reading(self):
        if self._is_paused:
            self._is_paused = False
            if self._held or self._is_eof:
                # Never within a call of the protocol's own.
                asyncio.get_event_loop().call_soon(self._deliver)

    def is_reading(self):
        return not (self._is_paused or self._is_closed or self._is_gone)

    def close(self):
        """Sends what is left, then ends with the other side; what still comes is dropped."""
        if self._is_gone or self._is_closed:
            return
        self._is_ending = self._is_closed = True
        self._use(sum(map(len, self._held)))
        self._held.clear()
        self._told_eof = self._is_eof
        self.carrier.ready(self)
        self._end_when_done()

    def abort(self):
        self.reset("closed by the other side")

    # --- what the carrier calls --------------------------------------------------------

    def next_frame(self):
        """The next frame to be sent; None where there is nothing to send, or no credit."""
        if self._is_gone:
            return None
        size = min(len(self._pending), PIECE)
        # Large bodies go in whole pieces: others cost as much each, and Redis ends encrypted connections over them.
        if size > self._credit or (self._gathering and size < PIECE and not self._is_ending):
            return None
        if size:
            data = bytes(memoryview(self._pending)[:size])
            del self._pending[:size]
            self._credit -= size
            frame = pack(DATA, self.number, self._sent, self.carrier.name, data)
            self._sent += 1
            if self._is_full and len(self._pending) < PIECE:
                self._is_full = False
                self._protocol.resume_writing()
            if size == PIECE:
                self._gathering += 1
                # In the next turn of the event loop more is read, and so written here; this is the one after it.
                loop = asyncio.get_event_loop()
                loop.call_soon(loop.call_soon, self._gathered)
            return frame
        if self._is_ending and not self._pending and not self._has_ended:
            self._has_ended = True
            frame = pack(END, self.number, self._sent, self.carrier.name)
            self._end_when_done()
            return frame
        return None

    def received(self, kind, count, data):
        if kind == CREDIT:
            self._credit += int.from_bytes(data[:4], "big")
            self.carrier.ready(self)
        elif kind == RESET:
            self.lose(text(data), count)
        elif count != self._arrived or self._is_eof:
            self.reset("frames were lost on the way")
        elif kind == END:
            self._is_eof = True
            self._deliver()
        elif kind == DATA:
            self._arrived += 1
            self._answered = self._sent
            self._window -= len(data)
            if self._window < 0:
                self.reset("more was sent than was asked for")
            elif self._is_closed:
                self._use(len(data))
            else:
                self._hold(data)
                self._deliver()

    def reset(self, reason):
        """Ends it at once at both ends."""
        if not self._is_gone:
            self.carrier.send(self.peer, pack(RESET, self.number, self._arrived, self.carrier.name, reason.encode()))
            self.lose(reason)

    def lose(self, reason, arrived=None):
        """@param arrived frames of ours that have reached the other end, as far as anybody knows: all that were sent"""
        # What the other side has not seen the beginning of, it has done nothing about.
        is_untouched = (self._sent if arrived is None else arrived) <= self._answered
        self._end((Untouched if is_untouched else ConnectionResetError)(reason))

    # --- inside ------------------------------------------------------------------------

    def _gathered(self):
        self._gathering -= 1
        if self._pending and not self._gathering:
            self.carrier.ready(self)

    def _hold(self, data: memoryview) -> None:
        """Small frames are joined: kept one by one, a window of them would take hundreds of megabytes."""
        if len(data) >= SMALL:
            self._held.append(data)
        elif self._held and isinstance(self._held[-1], bytearray):
            self._held[-1] += data
        elif data:
            self._held.append(bytearray(data))

    def _deliver(self):
        protocol = self._protocol
        while self._held and self.is_reading():
            view = self._held[0]
            room = protocol.get_buffer(len(view))
            size = min(len(room), len(view))
            room[:size] = view[:size]
            # Before it is told: the protocol may end the stream, which drops what is held.
            if size == len(view):
                self._held.popleft()
            else:
                self._held[0] = view[size:]
            protocol.buffer_updated(size)
            self._use(size)
        if self._is_eof and not self._held and not self._told_eof and (self._is_closed or self.is_reading()):
            self._told_eof = True
            if not self._is_closed and not protocol.eof_received():
                self.close()
            self._end_when_done()

    def _use(self, size):
        """What was read makes room for more; told in large steps."""
        self._window += size
        self._owed += size
        if self._owed >= WINDOW // 4 and not self._is_gone:
            self.carrier.send(self.peer, pack(CREDIT, self.number, 0, self.carrier.name, self._owed.to_bytes(4, "big")))
            self._owed = 0

    def _end_when_done(self):
        if self._has_ended and self._told_eof:
            self._end(None)

    def _end(self, error):
        if not self._is_gone:
            self._is_gone = True
            self._pending = bytearray()
            self._held.clear()
            self.carrier.forget(self)
            asyncio.get_event_loop().call_soon(self._protocol.connection_lost, error)
