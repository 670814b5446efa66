"""A forwarder that is killed just after the first bytes of a body. Run by units.test.ts."""

import asyncio
import os
import socket
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(
    0, os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", "..", "payload"))
)

from forwarder.http.exchange import Exchange
from forwarder.http.http1 import read_request, read_response
from forwarder.http.wire import Wire

HALF = b"first-half"


class Killed(BaseException):
    """Nothing of the forwarder runs after this."""


class KilledAfterHalf(asyncio.Transport):
    """Closes its socket once half of the body is out, as the kernel does after a kill."""

    def set_write_buffer_limits(self, high=None, low=None):
        pass

    def write(self, data):
        connection = self.get_extra_info("socket")
        connection.sendall(data)
        if HALF in bytes(data):
            connection.close()
            raise Killed


class AKillAfterTheFirstBytes(unittest.TestCase):
    def setUp(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            own = socket.create_connection(server.getsockname())
            self.reader = server.accept()[0]
        self.addCleanup(own.close)
        self.addCleanup(self.reader.close)
        self.reader.settimeout(30)
        self.source, self.sink = Wire(), Wire()
        self.source.buffer += HALF
        self.sink.connection_made(KilledAfterHalf({"socket": own}))

    def expect_reset(self, forward):
        with self.assertRaises(Killed):
            asyncio.run(forward())
        with self.assertRaises(ConnectionResetError):
            while self.reader.recv(4096):
                pass

    def test_resets_a_download(self):
        async def forward():
            exchange = Exchange(
                self.sink, read_request(b"GET /model HTTP/1.0\r\nHost: x\r\n\r\n"), 8, 8
            )
            exchange.upstream = self.source
            await exchange.complete(
                read_response(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"), None
            )

        self.expect_reset(forward)

    def test_resets_an_upload(self):
        async def forward():
            head = b"POST /model HTTP/1.1\r\nHost: x\r\nContent-Length: 20\r\n\r\n"
            Exchange(self.source, read_request(head), 8, 8).start(self.sink, head)

        self.expect_reset(forward)


if __name__ == "__main__":
    unittest.main()
