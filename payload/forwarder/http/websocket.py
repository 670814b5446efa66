"""Messages over one connection, framed as WebSocket (RFC 6455): proxies and tunnels' edges let that through."""
import base64, collections, functools, hashlib, os, struct, time
from forwarder.http.wire import Endless

GUID = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
CONTINUATION, BINARY, CLOSE, PING, PONG = 0, 2, 8, 9, 10
NORMAL_CLOSURE = (1000).to_bytes(2, "big")
# Bytes of a message: a stream's largest frame with its heads.
LARGEST = 66 << 10
# Bytes of a message from a client that has not finished its TLS handshake, and of one that carries a byte stream.
LARGEST_UNKNOWN, PIECE = 20 << 10, 64 << 10
# Bytes that may wait for a side that does not read. A relay holds back data frames before that, but no others.
MOST_QUEUED = 36 << 20
# Masks protect proxies. None can see a WebSocket inside mutual TLS, where a key of zeros spares the work.
MASK = b"\0\0\0\0"


class Violation(ValueError):
    """The other side does not keep to the protocol."""


def new_key():
    return base64.b64encode(os.urandom(16))


def accept_key(key):
    return base64.b64encode(hashlib.sha1(key + GUID).digest())


def head(size, is_client, kind=BINARY):
    """What stands before a message of so many bytes."""
    mask = 0x80 if is_client else 0
    if size < 126:
        first = bytes((0x80 | kind, mask | size))
    elif size < 1 << 16:
        first = struct.pack("!BBH", 0x80 | kind, mask | 126, size)
    else:
        first = struct.pack("!BBQ", 0x80 | kind, mask | 127, size)
    return first + MASK if is_client else first


def frame(payload: bytes, is_client: bool, kind: int = BINARY) -> bytes:
    """A whole message. A client masks it with a random key."""
    if not is_client:
        return head(len(payload), False, kind) + payload
    key = os.urandom(4)
    return b"".join((head(len(payload), True, kind)[:-4], key, _mask(payload, key)))


class Reader:
    """Turns bytes into messages as they come. An edge may cut a message into fragments."""

    def __init__(self):
        self.largest = LARGEST
        self._buffer = bytearray()
        # The fragments so far; None between two messages.
        self._message = None

    def take(self, data):
        """List of (kind, payload). @raises Violation"""
        buffer, at, found = self._buffer, 0, []
        buffer += data
        size = len(buffer)
        while size - at >= 2:
            first, second = buffer[at], buffer[at + 1]
            length, start = second & 0x7F, at + 2
            if length > 125:
                more = 2 if length == 126 else 8
                if size - start < more:
                    break
                length, start = int.from_bytes(buffer[start: start + more], "big"), start + more
            self._check(first, length)
            key = MASK
            if second & 0x80:
                key, start = bytes(buffer[start: start + 4]), start + 4
            if size - start < length:
                break
            payload = bytes(memoryview(buffer)[start: start + length])
            found += self._assemble(first, payload if key == MASK else _mask(payload, key))
            at = start + length
        del buffer[:at]
        return found

    def _check(self, first: int, length: int) -> None:
        kind = first & 15
        if first & 0x70 or kind not in (CONTINUATION, BINARY, CLOSE, PING, PONG):
            raise Violation("a message of an unknown kind")
        if kind >= CLOSE:
            if not first & 0x80 or length > 125:
                raise Violation("a control frame in fragments, or of more than 125 bytes")
        elif (kind == CONTINUATION) != (self._message is not None):
            raise Violation("fragments out of order")
        elif length + len(self._message or b"") > self.largest:
            raise Violation("a message of more than %d bytes" % self.largest)

    def _assemble(self, first: int, payload: bytes) -> "list[tuple[int, bytes]]":
        kind, is_final = first & 15, first & 0x80
        if is_final and kind != CONTINUATION:
            return [(kind, payload)]
        if self._message is None:
            self._message = bytearray()
        self._message += payload
        if not is_final:
            return []
        message, self._message = bytes(self._message), None
        return [(BINARY, message)]


class Framing:
    """A byte stream as binary messages. Their boundaries mean nothing."""

    def __init__(self, is_client: bool) -> None:
        self.is_client, self.is_closed = is_client, False
        self._reader = Reader()

    def wrap(self, data: bytes) -> bytes:
        return b"".join(frame(data[at: at + PIECE], self.is_client) for at in range(0, len(data), PIECE))

    def unwrap(self, data: bytes, is_known: bool) -> "tuple[bytes, bytes]":
        """Returns the stream's bytes, and the answer to the last ping among them. @raises Violation"""
        self._reader.largest = LARGEST if is_known or self.is_client else LARGEST_UNKNOWN
        parts, pong = [], b""
        for kind, payload in self._reader.take(data):
            if kind == CLOSE:
                self.is_closed = True
                break
            if kind == BINARY:
                parts.append(payload)
            elif kind == PING:
                pong = frame(payload, self.is_client, PONG)
        return b"".join(parts), pong

    def ping(self) -> bytes:
        return frame(b"", self.is_client, PING)

    def close(self) -> bytes:
        return frame(NORMAL_CLOSURE, self.is_client, CLOSE)


class Channel:
    """
    Messages both ways on a wire that has been upgraded. `take` gets each, and may raise ValueError to end it all; `drained`
    is called when there is room again for what is sent.
    """

    def __init__(self, wire, is_client, take, drained=None):
        self.wire, self.is_client, self.take, self.drained = wire, is_client, take, drained
        self.heard = time.monotonic()
        self._reader = Reader()
        # Messages wait here and not in the transport, which would keep several copies of what it encrypts.
        self._queue, self._queued = collections.deque(), 0

    async def run(self):
        """Until it ends, for whatever reason."""
        wire = self.wire
        wire.patience = wire.deadline = None
        wire.drained = self._flush
        try:
            await wire.pump(Endless(), None, tee=self._received)
        finally:
            wire.abort("closed by the other side")

    def send(self, message, kind=BINARY):
        data = head(len(message), self.is_client, kind) + message
        if self.is_congested():
            self._queue.append(data)
            self._queued += len(data)
            if self._queued > MOST_QUEUED:
                self._queue, self._queued = collections.deque(), 0
                self.wire.abort("it reads too slowly")
        else:
            self.wire.send(data)

    def is_congested(self):
        return self.wire.congested or bool(self._queue)

    def close(self, reason):
        self.wire.abort(reason)

    @property
    def reason(self):
        """Why it has ended."""
        return self.wire.reason

    def waiting(self):
        """Bytes that the other side has not taken yet."""
        return 0 if self.wire.lost else self._queued + self.wire.transport.get_write_buffer_size()

    def check(self, silence):
        """To be called now and then: the client asks, and either side gives up on one that says nothing."""
        quiet = time.monotonic() - self.heard
        if quiet > silence:
            self.wire.abort("nothing was heard for %g s" % silence)
        elif self.is_client and quiet > silence / 4:
            self.send(b"", PING)

    def _flush(self):
        while self._queue and not self.wire.congested:
            data = self._queue.popleft()
            self._queued -= len(data)
            self.wire.send(data)
        if self.drained is not None and not self._queue:
            self.drained()

    def _received(self, data):
        self.heard = time.monotonic()
        try:
            for kind, payload in self._reader.take(data):
                if kind == BINARY:
                    self.take(payload)
                elif kind == PING and self._queued < LARGEST:
                    # Else the other side hears from us anyway, or does not read.
                    self.send(payload, PONG)
                elif kind == CLOSE:
                    self.wire.close()
        except ValueError as mistake:
            self.wire.abort(str(mistake))


def _mask(payload: bytes, key: bytes) -> bytes:
    """Masks and unmasks. Every fourth byte has the same key, so that `translate` can do the work."""
    masked = bytearray(payload)
    for index, byte in enumerate(key):
        masked[index::4] = masked[index::4].translate(_xor_table(byte))
    return bytes(masked)


@functools.lru_cache(maxsize=None)
def _xor_table(key: int) -> bytes:
    return bytes(byte ^ key for byte in range(256))
