"""The TLS adapter between two wires on a socket pair. Run by units.test.ts."""

import asyncio
import os
import pathlib
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "payload"))

from forwarder.http import tls_stream, websocket
from forwarder.http.dial import Failed
from forwarder.http.http1 import Length
from forwarder.http.tls_stream import start_tls
from forwarder.http.websocket import Framing
from forwarder.http.wire import Endless, Gone, Wire


class Fragmenting(Framing):
    """Sends what an edge may make of the messages."""

    def wrap(self, data):
        parts = [data[at : at + 100] for at in range(0, len(data), 100)]
        frames = (bytes((2, len(part))) + part + b"\x89\x01p\x80\x00" for part in parts)
        return b"".join(frames)


class Counting(Framing):
    pings = 0

    def unwrap(self, data, is_known):
        data, pong = super().unwrap(data, is_known)
        self.pings += bool(pong)
        return data, pong


class Flipping(Framing):
    is_on = False

    def wrap(self, data):
        return super().wrap(data[:-1] + bytes([data[-1] ^ self.is_on]))


async def wires():
    loop, ends = asyncio.get_event_loop(), socket.socketpair()
    return [(await loop.create_connection(Wire, sock=end))[1] for end in ends]


class TlsStreams(unittest.IsolatedAsyncioTestCase):
    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory() as folder:
            key, certificate = folder + "/key", folder + "/certificate"
            words = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test".split()
            subprocess.run(
                [*words, "-keyout", key, "-out", certificate], check=True, capture_output=True
            )
            cls.server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            cls.server.load_cert_chain(certificate, key)
            cls.client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            cls.client.check_hostname = False
            cls.client.load_verify_locations(certificate)

    async def connect(self, client=None, server=None):
        a, b = await wires()
        for wire in (a, b):
            self.addCleanup(wire.abort, "done")
        await asyncio.gather(
            start_tls(a, self.client, False, client), start_tls(b, self.server, True, server)
        )
        return a, b

    async def receive(self, wire, framing):
        received = bytearray()
        await asyncio.wait_for(wire.pump(framing, None, tee=received.extend), 60)
        return received

    async def test_carry_bytes_through_fragments_and_pings(self):
        a, b = await self.connect(Framing(True), Fragmenting(False))
        data = os.urandom(300_000)
        for sender, receiver in ((a, b), (b, a)):
            sender.send(data)
            self.assertEqual(await self.receive(receiver, Length(len(data))), data)

    async def test_deliver_everything_before_the_end(self):
        for framings in ((), (Framing(True), Framing(False))):
            a, b = await self.connect(*framings)
            data = os.urandom(1 << 20)
            a.send(data)
            a.close()
            self.assertEqual(await self.receive(b, Endless()), data)

    async def test_ping_an_idle_websocket(self):
        server = Counting(False)
        with unittest.mock.patch.object(tls_stream, "PING_SECONDS", 0.01):
            a, b = await self.connect(Framing(True), server)
            for _ in range(3000):
                if server.pings < 3:
                    await asyncio.sleep(0.01)
        self.assertGreaterEqual(server.pings, 3)
        self.assertEqual((a.buffer, b.buffer, a.lost), (b"", b"", False))

    async def test_end_at_a_changed_byte(self):
        client = Flipping(True)
        a, b = await self.connect(client, Framing(False))
        client.is_on = True
        a.send(b"changed on the way")
        # The second text is that of OpenSSL 3.6.
        with self.assertRaisesRegex(Gone, "bad record mac|record layer failure"):
            await self.receive(b, Length(5))

    async def test_take_no_large_message_from_a_stranger(self):
        a, b = await wires()
        self.addCleanup(a.abort, "done")
        a.send(websocket.head(websocket.LARGEST, True))
        with self.assertRaisesRegex(Failed, "a message of more than"):
            await start_tls(b, self.server, True, Framing(False))

    async def test_fail_if_the_peer_leaves_during_the_handshake(self):
        a, b = await wires()
        asyncio.get_event_loop().call_soon(b.close)
        with self.assertRaisesRegex(Failed, "no TLS handshake"):
            await start_tls(a, self.client, False)


class AChannel(unittest.IsolatedAsyncioTestCase):
    async def test_gives_up_on_a_side_that_does_not_read(self):
        a, b = await wires()
        self.addCleanup(b.abort, "done")
        channel = websocket.Channel(a, False, None)
        for _ in range(700):
            channel.send(bytes(60 << 10))
            self.assertLess(channel.waiting(), websocket.MOST_QUEUED + (1 << 20))
        self.assertEqual(a.reason, "it reads too slowly")
