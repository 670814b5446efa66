"""The WebSocket reader and writer, with wsproto as the reference."""

import tracemalloc
import unittest

from seeded import for_all, mutated, pieces, some_bytes
from wsproto.frame_protocol import FrameProtocol, Opcode, ParseFailed

# isort: split
from forwarder.http.websocket import BINARY, CLOSE, LARGEST, PING, Framing, Reader, Violation, frame

SIZES = [0, 1, 3, 125, 126, 127, 1000]
WORDS = [b"\x80", b"\x82", b"\x02", b"\x00", b"\x89", b"\x7e", b"\x7f", b"\xff" * 9]


def written_by_wsproto(rng, is_client, sizes):
    """Fragmented messages with pings between the fragments: (bytes, messages in their order)."""
    writer, data, messages = FrameProtocol(is_client, []), b"", []
    for _ in range(rng.randint(1, 4)):
        payload = some_bytes(rng, rng.choice(sizes))
        cuts = sorted(rng.randint(0, len(payload)) for _ in range(rng.choice([0, 0, 1, 4])))
        for start, end in zip([0, *cuts], [*cuts, None]):
            if rng.random() < 0.2:
                messages.append((PING, some_bytes(rng, rng.choice([0, 4, 125]))))
                data += writer.ping(messages[-1][1])
            data += writer.send_data(payload[start:end], fin=end is None)
        messages.append((BINARY, payload))
    return bytes(data), messages


def reference(data, from_client):
    """The messages before the first error, and whether there is one."""
    reader, found, message = FrameProtocol(not from_client, []), [], b""
    reader.receive_bytes(data)
    try:
        for one in reader.received_frames():
            if one.opcode in (Opcode.CLOSE, Opcode.TEXT):
                return found, True
            if one.opcode != Opcode.BINARY:
                found.append((int(one.opcode), bytes(one.payload)))
                continue
            message += one.payload
            if one.message_finished:
                found.append((BINARY, message))
                message = b""
    except ParseFailed:
        return found, True
    return found, False


def ours(parts):
    reader, found = Reader(), []
    try:
        for part in parts:
            found += reader.take(part)
    except Violation:
        return found, True
    return found, False


class Messages(unittest.TestCase):
    def test_that_wsproto_writes_are_read_in_any_pieces(self):
        def check(rng):
            data, messages = written_by_wsproto(rng, rng.random() < 0.5, [*SIZES, 65535, 65536])
            self.assertEqual(ours(pieces(rng, data)), (messages, False))

        for_all(self, check, 0.3)

    def test_that_we_write_are_read_by_wsproto(self):
        def check(rng):
            is_client, data = rng.random() < 0.5, some_bytes(rng, rng.choice([*SIZES, 150_000]))
            framing = Framing(is_client)
            found, failed = reference(framing.wrap(data) + framing.ping(), is_client)
            self.assertEqual((found.pop(), failed), ((PING, b""), False))
            self.assertEqual(b"".join(payload for _, payload in found), data)

        for_all(self, check, 0.2)

    def test_that_are_damaged_are_refused_or_read_as_wsproto_reads_them(self):
        def check(rng):
            is_client = rng.random() < 0.5
            data = mutated(rng, written_by_wsproto(rng, is_client, SIZES)[0], WORDS)
            found, refused = ours(pieces(rng, data))
            expected, failed = reference(data, is_client)
            # wsproto also insists on the right side's mask, and on the shortest form of a length.
            common = min(len(found), len(expected))
            self.assertEqual(found[:common], expected[:common], data)
            if not refused and not failed:
                self.assertEqual(found, expected, data)
            if not failed:
                self.assertNotIn(CLOSE, [kind for kind, _ in found])

        for_all(self, check, 2)

    def test_in_endless_fragments_take_bounded_memory(self):
        def check(rng):
            writer, reader = FrameProtocol(True, []), Reader()
            size = rng.choice([0, 1, 100, 60_000])
            reader.take(bytes(writer.send_data(b"", fin=False)))
            data = bytes(writer.send_data(bytes(size), fin=False)) * (1 + 5000 // (size + 6))
            tracemalloc.start()
            try:
                for _ in range(20):
                    self.assertEqual(reader.take(data), [])
            except Violation:
                self.assertGreaterEqual(size, 100)
            finally:
                peak = tracemalloc.get_traced_memory()[1]
                tracemalloc.stop()
            self.assertLess(peak, 8 * LARGEST)

        for_all(self, check, 0.01)

    def test_of_a_client_have_a_new_mask_each(self):
        self.assertGreater(len({frame(b"the same", True) for _ in range(20)}), 18)
