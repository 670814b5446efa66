"""Streams over a relay, without a network: the real relay between two real nodes. Run by units.test.ts."""
import asyncio
import os
import sys
import time
import types
import unittest.mock

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload")))

from forwarder.http import websocket
from forwarder.http.dial import Failed
from forwarder.http.http1 import Length
from forwarder.http.rate import Rate
from forwarder.http.wire import Wire
from forwarder.relay import relay_hub, relay_pages, stream
from forwarder.relay.carrier import Carrier
from forwarder.relay.relay_hub import Hub
from forwarder.relay.relay_report import relay_summary


class Node:
    """A node's end of its connection to the relay, and the relay's end."""

    def __init__(self, hub, name):
        self.hub, self.name = hub, name
        self.served, self.frames, self.size = [], [], 0
        self.reason = "left"
        self.carrier = Carrier(name, types.SimpleNamespace(is_congested=lambda: False, send=self._to_hub), self._accept)
        hub.enter(name, self)

    def _accept(self):
        return Wire(opened=self.served.append)

    def _to_hub(self, peer, frame):
        self.frames.append((peer, frame))
        asyncio.get_event_loop().call_soon(self.hub.pass_on, self.name, peer, frame)

    # The interface of Channel that the hub uses.
    def send(self, frame):
        asyncio.get_event_loop().call_soon(self.carrier.received, frame)

    def waiting(self):
        return self.size

    def close(self, reason):
        self.reason = reason

    def data_frames(self):
        return sum(stream.unpack(frame)[0] == stream.DATA for _, frame in self.frames)


async def settle():
    for _ in range(50):
        await asyncio.sleep(0)


def over_a_relay(test):
    """Runs a test in a loop with a relay and the nodes a and b."""

    def run(self):
        async def main():
            events = types.SimpleNamespace(add=lambda *words, **fields: None)
            self.hub = Hub(types.SimpleNamespace(events=events))
            self.a, self.b = Node(self.hub, b"a"), Node(self.hub, b"b")
            await asyncio.wait_for(test(self), 60)

        asyncio.run(main())

    return run


async def read(wire, size):
    body = bytearray()
    await wire.pump(Length(size), None, tee=body.extend)
    return bytes(body)


class OverARelay(unittest.TestCase):
    async def connect(self):
        client = await self.a.carrier.open(b"b", Wire)
        return client, self.b.served[-1]


class AStream(OverARelay):
    @over_a_relay
    async def test_carries_bytes_unchanged_in_both_directions(self):
        client, server = await self.connect()
        for sender, receiver in ((client, server), (server, client)):
            body = os.urandom(3 << 20)
            sender.send(body)
            self.assertEqual(await read(receiver, len(body)), body)

    @over_a_relay
    async def test_pauses_and_resumes_with_the_reader(self):
        client, server = await self.connect()
        body = os.urandom(3 << 20)
        # Without a reader, a wire buffers the size of one head, then pauses.
        client.send(body)
        await settle()
        self.assertTrue(client.congested)
        under_way = self.a.data_frames() * stream.PIECE
        self.assertLess(under_way, stream.WINDOW + 2 * stream.PIECE)
        self.assertEqual(await read(server, len(body)), body)
        self.assertFalse(client.congested)

    @over_a_relay
    async def test_carries_a_large_body_in_whole_pieces(self):
        client, server = await self.connect()
        size = 20 << 20

        async def daemon(_, writer):
            writer.write(bytes(size))
            await writer.drain()
            writer.close()

        listener = await asyncio.start_server(daemon, "127.0.0.1", 0)
        port = listener.sockets[0].getsockname()[1]
        _, source = await asyncio.get_event_loop().create_connection(Wire, "127.0.0.1", port)
        sent = source.pump(Length(size), client)
        self.assertEqual(await read(server, size), bytes(size))
        await sent
        source.abort("done")
        listener.close()
        # Some may be smaller, where the daemon had nothing ready.
        whole = size / stream.PIECE
        self.assertLess(self.a.data_frames(), whole * 1.2)

    @over_a_relay
    async def test_ends_in_order(self):
        client, server = await self.connect()
        client.send(b"GET / HTTP/1.1\r\n\r\n")
        client.transport.write_eof()
        self.assertEqual(await server.head(), b"GET / HTTP/1.1\r\n\r\n")
        self.assertIsNone(await server.head())
        server.send(b"HTTP/1.1 200 OK\r\n\r\n")
        server.close()
        self.assertEqual(await client.head(), b"HTTP/1.1 200 OK\r\n\r\n")
        client.close()
        await settle()
        self.assertEqual((client.lost, server.lost), (True, True))
        self.assertEqual((self.a.carrier.streams, self.b.carrier.streams), ({}, {}))

    @over_a_relay
    async def test_can_be_closed_while_the_other_side_writes(self):
        client, server = await self.connect()
        server.send(b"HTTP/1.1 413 No\r\n\r\n")
        server.close()
        client.send(bytes(4 << 20))
        self.assertEqual(await client.head(), b"HTTP/1.1 413 No\r\n\r\n")
        await settle()
        self.assertFalse(client.congested)

    @over_a_relay
    async def test_to_an_unknown_node_is_rejected(self):
        with self.assertRaisesRegex(Failed, "the node is not connected to this relay"):
            await self.a.carrier.open(b"c", Wire)

    @over_a_relay
    async def test_is_rejected_when_the_relay_is_full(self):
        self.b.carrier.accept = lambda: Wire(opened=lambda wire: wire.abort("no room"))
        with self.assertRaises(Failed):
            await self.a.carrier.open(b"b", Wire)

    @over_a_relay
    async def test_distinguishes_requests_that_had_started_from_others(self):
        client, server = await self.connect()
        client.send(b"GET /1 HTTP/1.1\r\n\r\n")
        await server.head()
        server.send(b"HTTP/1.1 200 OK\r\n\r\n")
        await client.head()
        # Simulates a restart of b, whose new process does not know the stream.
        self.b.carrier.streams.clear()
        client.send(b"POST /2 HTTP/1.1\r\n\r\n")
        await settle()
        self.assertEqual((client.lost, client.untouched, client.reason), (True, True, "the other forwarder was restarted"))
        client, _ = await self.connect()
        client.send(b"POST /3 HTTP/1.1\r\n")
        await settle()
        self.b.carrier.streams.clear()
        client.send(b"\r\n")
        await settle()
        self.assertEqual((client.lost, client.untouched), (True, False))

    @over_a_relay
    async def test_ends_when_the_node_leaves_or_reconnects(self):
        client, _ = await self.connect()
        self.hub.leave(b"b", self.b)
        await settle()
        self.assertEqual((client.lost, client.reason), (True, "the node has left the relay"))
        self.b = Node(self.hub, b"b")
        client, _ = await self.connect()
        old, self.b = self.b, Node(self.hub, b"b")
        await settle()
        self.assertEqual((client.lost, old.reason), (True, "the node has connected anew"))
        # The end of the old connection does not affect the new one.
        self.hub.leave(b"b", old)
        self.assertFalse((await self.connect())[0].lost)

    @over_a_relay
    async def test_ends_if_the_relay_accepted_a_frame_for_a_node_that_had_left(self):
        client, _ = await self.connect()
        other, _ = await self.connect()
        # Simulates a broker that has not yet noticed that b is gone.
        self.hub.mailboxes[b"b"].channel = types.SimpleNamespace(send=lambda frame: None, waiting=lambda: 0)
        client.send(b"POST /1 HTTP/1.1\r\n\r\n")
        opening = asyncio.ensure_future(self.a.carrier.open(b"b", Wire))
        await settle()
        self.assertFalse(client.lost or opening.done())
        with unittest.mock.patch("forwarder.relay.carrier.REFUSAL", 0.05):
            self.a.carrier.refused(b"b", other.transport.number, 0, b"not connected")
        await settle()
        self.assertEqual((client.lost, other.lost), (False, True))
        with self.assertRaisesRegex(Failed, "not connected"):
            await opening
        await settle()
        self.assertEqual((client.lost, client.untouched, client.reason), (True, False, "not connected"))

    @over_a_relay
    async def test_ends_with_the_connection_to_the_relay(self):
        client, _ = await self.connect()
        client.send(b"x")
        self.a.carrier.lose("cut")
        await settle()
        self.assertEqual((client.lost, client.untouched, client.reason), (True, False, "cut"))

    @over_a_relay
    async def test_is_aborted_when_data_is_missing(self):
        client, server = await self.connect()
        client.send(b"1")
        await settle()
        number = next(iter(self.b.carrier.streams))[1]
        self.b.carrier.received(stream.pack(stream.DATA, number, 2, b"a", b"3"))
        await settle()
        self.assertEqual((client.lost, server.lost), (True, True))
        self.assertEqual(client.reason, "frames were lost on the way")

    @over_a_relay
    async def test_is_aborted_when_it_exceeds_its_window(self):
        client, server = await self.connect()
        number = next(iter(self.b.carrier.streams))[1]
        for count in range(stream.WINDOW // stream.PIECE + 2):
            self.b.carrier.received(stream.pack(stream.DATA, number, count, b"a", bytes(stream.PIECE)))
        await settle()
        self.assertEqual((client.lost, server.lost), (True, True))


class TheHub(OverARelay):
    @over_a_relay
    async def test_rejects_frames_in_another_nodes_name(self):
        with self.assertRaises(ValueError):
            self.hub.pass_on(b"a", b"b", stream.pack(stream.OPEN, 1, 0, b"c"))
        for frame in (b"", b"x" * 5, stream.pack(9, 1, 0, b"a"), stream.pack(stream.OPEN, 1, 0, b"")):
            with self.assertRaises(ValueError):
                self.hub.pass_on(b"a", b"b", frame)

    @over_a_relay
    async def test_limits_the_open_streams_of_a_node(self):
        opened = [self.a.carrier.open(b"b", Wire) for _ in range(relay_hub.BURST + 100)]
        found = await asyncio.gather(*opened, return_exceptions=True)
        refused = [one for one in found if isinstance(one, Failed)]
        self.assertTrue(50 <= len(refused) <= 100, len(refused))
        # Other streams are not delayed.
        self.assertFalse((await self.b.carrier.open(b"a", Wire)).lost)

    @over_a_relay
    async def test_ends_streams_to_a_node_that_reads_too_slowly_and_serves_the_others(self):
        client, server = await self.connect()
        c = Node(self.hub, b"c")
        other = await self.a.carrier.open(b"c", Wire)
        self.b.size = relay_hub.MOST_WAITING + 1
        client.send(b"x")
        other.send(b"GET / HTTP/1.1\r\n\r\n")
        self.assertEqual(await c.served[0].head(), b"GET / HTTP/1.1\r\n\r\n")
        await settle()
        self.assertEqual((client.lost, server.lost, client.reason), (True, True, "the node reads too slowly"))


class TheRelaysPages(unittest.TestCase):
    def setUp(self):
        hub = types.SimpleNamespace(mailboxes={b"a": None, b"r1": None})
        self.pages = relay_pages.RelayPages(types.SimpleNamespace(hub=hub))

    @unittest.mock.patch("time.monotonic", lambda: 0.0)
    def test_limit_each_sender_separately_and_remember_a_limited_number(self):
        taken = [self.pages._rate("a").take() for _ in range(relay_pages.BURST + 5)]
        self.assertEqual((taken[0], taken[-1]), (True, False))
        self.assertTrue(self.pages._rate("b").take())
        for number in range(relay_pages.MOST_SENDERS - 2):
            self.pages._rate("n%d" % number)
        self.assertFalse(self.pages._rate("a").take())
        for number in range(relay_pages.MOST_SENDERS):
            self.pages._rate("m%d" % number)
        self.assertEqual(len(self.pages._rates), relay_pages.MOST_SENDERS)

    def test_forget_a_registration_after_its_time(self):
        self.pages.registered["b"] = "http://192.0.2.1:8770", time.monotonic()
        self.pages.registered["c"] = "http://192.0.2.2:8770", time.monotonic() - relay_pages.LASTS - 1
        self.assertEqual(self.pages.peers(), {"a": "mailbox", "r1": "mailbox", "b": "http://192.0.2.1:8770"})


class TheReport(unittest.TestCase):
    def test_names_the_relays_of_this_node_and_the_nodes_that_use_this_relay(self):
        fleet = types.SimpleNamespace(
            settings=types.SimpleNamespace(node="r1"),
            hub=types.SimpleNamespace(mailboxes={b"r1": None, b"c2": None, b"c1": None}),
            relays=types.SimpleNamespace(mailboxes=lambda: {"r2": "connection refused"}),
        )
        self.assertEqual(relay_summary(fleet), {"relays": {"r2": "connection refused"}, "relayed": ["c1", "c2"]})


class Messages(unittest.TestCase):
    def test_are_unchanged_after_sending_them_in_pieces_of_any_size(self):
        payloads = [b"", b"x" * 125, b"y" * 126, b"z" * 65535, b"0" * 65536]
        for is_client in (False, True):
            data = b"".join(websocket.head(len(one), is_client) + one for one in payloads)
            for size in (1000, 65537, len(data)):
                reader, found = websocket.Reader(), []
                for at in range(0, len(data), size):
                    found += reader.take(data[at: at + size])
                self.assertEqual(found, [(websocket.BINARY, one) for one in payloads])

    def test_are_unmasked(self):
        # The example from RFC 6455, section 5.7, as a binary message.
        masked = bytes([0x82, 0x85, 0x37, 0xFA, 0x21, 0x3D, 0x7F, 0x9F, 0x4D, 0x51, 0x58])
        for cut in range(len(masked)):
            reader = websocket.Reader()
            self.assertEqual(reader.take(masked[:cut]) + reader.take(masked[cut:]), [(websocket.BINARY, b"Hello")])

    def test_that_are_too_large_or_of_an_unknown_kind_are_rejected(self):
        for data in (websocket.head(websocket.LARGEST + 1, False), b"\x80\x01x", b"\x81\x01x", b"\xc2\x01x"):
            with self.assertRaises(websocket.Violation):
                websocket.Reader().take(data)

    def test_are_accepted_with_the_key_of_the_standard(self):
        self.assertEqual(websocket.accept_key(b"dGhlIHNhbXBsZSBub25jZQ=="), b"s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")


class ARate(unittest.TestCase):
    def test_allows_a_burst_and_then_a_fixed_number_per_second(self):
        rate = Rate(0.001, 3)
        self.assertEqual([rate.take() for _ in range(5)], [True, True, True, False, False])
        rate._at -= 2000
        self.assertEqual([rate.take() for _ in range(3)], [True, True, False])


if __name__ == "__main__":
    unittest.main()
