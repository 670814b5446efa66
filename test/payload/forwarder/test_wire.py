"""A connection whose other side has closed. Run by units.test.ts."""
import asyncio, os, socket, sys, time, unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload")))

from forwarder.http.wire import Wire


class Transport(asyncio.Transport):
    def set_write_buffer_limits(self, high=None, low=None):
        pass


class AHalfClosedConnection(unittest.TestCase):
    def test_may_still_wait_for_an_answer_except_over_tls(self):
        for context, stays in ((None, True), ("a context", False)):
            wire = Wire()
            wire.connection_made(Transport({"sslcontext": context}))
            # With TLS, asyncio logs a warning if eof_received() asks to keep the connection half open.
            self.assertIs(wire.eof_received(), stays)
            self.assertTrue(wire.eof)


class ClosedWhileSending(unittest.TestCase):
    def test_the_answer_is_still_read(self):
        async def ask():
            with socket.create_server(("127.0.0.1", 0)) as server:
                _, wire = await asyncio.get_event_loop().create_connection(Wire, *server.getsockname())
                with server.accept()[0] as connection:
                    wire.send(b"more than it reads")
                    time.sleep(0.05)
                    connection.sendall(b"HTTP/1.1 413 Content Too Large\r\n\r\n")
                # The event loop does not run until sending fails.
                for _ in range(3):
                    time.sleep(0.05)
                    wire.send(b"x")
                return await wire.head()

        self.assertEqual(asyncio.run(ask()), b"HTTP/1.1 413 Content Too Large\r\n\r\n")


if __name__ == "__main__":
    unittest.main()
