"""The HTTP/1.1 reader, with h11 as the reference."""

import asyncio
import unittest

import h11
from seeded import for_all, mutated, pieces, some_bytes

# isort: split
from forwarder.http.http1 import MOST_TRAILERS, Chunked, Malformed, read_request, read_response
from forwarder.http.wire import HEAD_LIMIT, Gone, Wire

WORDS = [
    *(b"\r\n", b"\n", b"\r", b" ", b"\t", b":", b";", b"\0", b"0\r\n\r\n", b"-1", b"+5", b"0x"),
    *(b"Content-Length: 3\r\n", b"Transfer-Encoding: chunked\r\n", b", chunked", b"f" * 20),
]
NEXT = b"GET /next HTTP/1.1\r\n"


class Transport(asyncio.Transport):
    is_paused = False

    def set_write_buffer_limits(self, high=None, low=None):
        pass

    def pause_reading(self):
        self.is_paused = True

    def resume_reading(self):
        self.is_paused = False


async def feed(wire, parts):
    for part in parts:
        while part:
            await asyncio.sleep(0)
            if not wire.transport.is_paused:
                room = wire.get_buffer(-1)
                size = min(len(room), len(part))
                room[:size], part = part[:size], part[size:]
                wire.buffer_updated(size)
    wire.eof_received()


def ours(parts, is_request):
    """(start, headers, bytes of the message), or None if it is refused or incomplete."""

    async def read():
        wire, body = Wire(), bytearray()
        wire.connection_made(Transport())
        feeding = asyncio.ensure_future(feed(wire, parts))
        try:
            head = await wire.head()
            if head is None:
                return None
            message = read_request(head) if is_request else read_response(head)
            framing = message.body() if is_request else message.body(b"GET")
            if not framing.done:
                await wire.pump(framing, None, tee=body.extend)
        except (Malformed, OverflowError, Gone):
            assert len(wire.buffer) <= 2 * HEAD_LIMIT
            return None
        finally:
            feeding.cancel()
        start = (message.method, message.target) if is_request else message.status
        headers = [(name, line[len(name) + 1 :].strip(b" \t")) for name, line in message.headers]
        return start, comparable(headers), len(head) + len(body)

    return LOOP.run_until_complete(read())


def reference(data, is_request):
    """As `ours`, but the reason where h11 refuses."""
    connection = h11.Connection(h11.SERVER if is_request else h11.CLIENT)
    if not is_request:
        connection.send(h11.Request(method="GET", target="/", headers=[("Host", "x")]))
    connection.receive_data(data)
    connection.receive_data(b"")
    try:
        message = connection.next_event()
        while not isinstance(connection.next_event(), h11.EndOfMessage):
            pass
    except h11.RemoteProtocolError as error:
        return str(error)
    start = (message.method, message.target) if is_request else message.status_code
    return start, comparable(message.headers), len(data) - len(connection.trailing_data[0])


def comparable(headers):
    """h11 rewrites the two that frame the body."""
    return [one for one in headers if one[0] not in (b"content-length", b"transfer-encoding")]


def valid_message(rng, is_request):
    chunks = [some_bytes(rng, rng.choice([1, 5, 17, 300])) for _ in range(rng.randint(0, 3))]
    is_chunked = rng.random() < 0.5
    length = ("Content-Length", str(sum(map(len, chunks))))
    headers = [("Host", "x"), ("Transfer-Encoding", "chunked") if is_chunked else length]
    headers += [
        (f"X-{n}", rng.choice(["", "a b", "a:b", "1, 2"])) for n in range(rng.randint(0, 3))
    ]
    rng.shuffle(headers)
    if is_request:
        connection, target = h11.Connection(h11.CLIENT), rng.choice(["/", "/a/b?c=%20", "/.p2p/x"])
        first = h11.Request(method=rng.choice(["GET", "POST", "X"]), target=target, headers=headers)
    else:
        connection = h11.Connection(h11.SERVER)
        connection.receive_data(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        connection.next_event()
        first = h11.Response(status_code=rng.choice([200, 404, 503]), headers=headers, reason="R")
    trailers = [("X-Sum", "1")] if is_chunked and rng.random() < 0.3 else []
    events = [first, *(h11.Data(data=one) for one in chunks), h11.EndOfMessage(headers=trailers)]
    return b"".join(connection.send(event) for event in events)


LOOP = asyncio.new_event_loop()


def tearDownModule():
    LOOP.close()


class Messages(unittest.TestCase):
    def test_that_h11_writes_are_read_alike_in_any_pieces(self):
        def check(rng):
            is_request = rng.random() < 0.5
            data = valid_message(rng, is_request) + NEXT
            self.assertEqual(ours(pieces(rng, data), is_request), reference(data, is_request))

        for_all(self, check, 0.5)

    def test_that_are_damaged_are_refused_or_end_where_h11_ends_them(self):
        accepted = []

        def check(rng):
            is_request = rng.random() < 0.5
            data = mutated(rng, valid_message(rng, is_request), WORDS).lstrip(b"\r\n") + NEXT
            found = ours(pieces(rng, data), is_request)
            self.assertEqual(found, ours([data], is_request))
            # Interim responses are the caller's business.
            if found is None or not is_request and found[0] < 200:
                return
            expected = reference(data, is_request)
            # The forwarder replaces Host, so it does not look at it.
            if not (isinstance(expected, str) and "Host" in expected):
                self.assertEqual(found, expected, data)
                accepted.append(data)

        for_all(self, check, 2)
        self.assertGreater(len(accepted), 20)

    def test_that_never_end_are_refused_after_a_bounded_size(self):
        def check(rng):
            filler = rng.choice([b"a", b"X: y\r\n", b" ", b"\r", b"1;"]) * 20_000
            self.assertIsNone(ours(pieces(rng, b"GET / HTTP/1.1\r\n" + filler + b"\r\n\r\n"), True))
            body = Chunked()
            body.take(rng.choice([b"", b"0\r\n", b"1\r\nx"]))
            with self.assertRaises(Malformed):
                body.take(filler[: 2 * MOST_TRAILERS])

        for_all(self, check, 0.03)
