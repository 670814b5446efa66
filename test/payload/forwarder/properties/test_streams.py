"""Streams over a relay. The reference is a TCP connection: all bytes in order, or an error."""

import asyncio
import tracemalloc
import types
import unittest

from seeded import for_all, mutated, some_bytes

# isort: split
from forwarder.relay.carrier import Carrier
from forwarder.relay.stream import DATA, OPEN, PIECE, WINDOW, pack

WORDS = [b"\0", b"\0" * 8, b"\xff" * 4, bytes([OPEN]), b"\x01a"]


class End(asyncio.BufferedProtocol):
    def __init__(self, size=20_000):
        self.room, self.received = memoryview(bytearray(size)), bytearray()
        self.has_eof = False

    def connection_made(self, transport):
        self.transport = transport

    def get_buffer(self, sizehint):
        return self.room

    def buffer_updated(self, count):
        self.received += self.room[:count]

    def eof_received(self):
        self.has_eof = True


def carrier(name, send, accept=End):
    link = types.SimpleNamespace(is_congested=lambda: False, send=lambda _, frame: send(frame))
    return Carrier(name, link, accept)


async def transfer(rng, disturb):
    """Sends random writes to a reader that pauses at random: (sent, the reader)."""
    up, down, reader = [], [], End(rng.choice([700, 20_000, 200_000]))
    a, b = carrier(b"a", up.append), carrier(b"b", down.append, lambda: reader)
    opening = asyncio.ensure_future(a.open(b"b", End))
    await asyncio.sleep(0)
    b.received(up.pop())
    a.received(down.pop())
    b.accept = End
    writer, sent = (await opening).transport, b""

    async def turn():
        await asyncio.sleep(0)
        for frames, receiver in ((up, b), (down, a)):
            while frames:
                for frame in disturb(frames.pop(0)):
                    try:
                        receiver.received(frame)
                    except ValueError:
                        pass

    for _ in range(rng.randint(1, 12)):
        data = some_bytes(rng, rng.choice([1, 100, 5000, PIECE, PIECE + 1, 300_000]))
        writer.write(data)
        sent += data
        rng.choice([reader.transport.pause_reading, reader.transport.resume_reading])()
        await turn()
    writer.write_eof()
    reader.transport.resume_reading()
    for _ in range(60):
        await turn()
    return sent, reader


class Streams(unittest.TestCase):
    def test_deliver_every_byte_in_order(self):
        def check(rng):
            sent, reader = asyncio.run(transfer(rng, lambda frame: [frame]))
            self.assertTrue(reader.has_eof and reader.received == sent)

        for_all(self, check, 0.1)

    def test_never_hide_a_lost_or_repeated_frame(self):
        def check(rng):
            def disturb(frame):
                return [frame] * rng.choice([0, 2, *[1] * 20])

            sent, reader = asyncio.run(transfer(rng, disturb))
            self.assertTrue(sent.startswith(reader.received))
            self.assertTrue(not reader.has_eof or reader.received == sent)

        for_all(self, check, 0.1)

    def test_survive_damaged_frames(self):
        def check(rng):
            def disturb(frame):
                damaged = mutated(rng, frame[:20], WORDS) + frame[20:]
                return [damaged if rng.random() < 0.3 else frame]

            sent, reader = asyncio.run(transfer(rng, disturb))
            self.assertLess(len(reader.received), len(sent) + WINDOW)

        for_all(self, check, 0.2)

    def test_that_nobody_reads_take_bounded_memory(self):
        async def flood(size):
            reader = End()
            b = carrier(b"b", lambda frame: None, lambda: reader)
            b.received(pack(OPEN, 1, 0, b"a"))
            reader.transport.pause_reading()
            tracemalloc.start()
            for count in range(20_000 if size < PIECE else 100):
                b.received(pack(DATA, 1, count, b"a", bytes(size)))
            peak = tracemalloc.get_traced_memory()[1]
            tracemalloc.stop()
            return peak

        for size in (0, 1, 50, PIECE):
            self.assertLess(asyncio.run(flood(size)), 2 * WINDOW, size)
