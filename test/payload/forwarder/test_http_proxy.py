"""The forwarder's way out through an HTTP proxy, against a proxy on loopback."""

import asyncio
import os
import sys
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).parents[3] / "payload"))

from forwarder.config.settings import Way
from forwarder.http.dial import Dialler, Failed
from forwarder.http.http_proxy import proxy_for


class Choice(unittest.TestCase):
    def uses_proxy(self, kind, host, no_proxy=""):
        environment = {"https_proxy": "proxy.test:3128", "no_proxy": no_proxy}
        return proxy_for(kind, host, 443, environment) is not None

    def test_only_paths_that_leave_the_fleet_use_it(self):
        kinds = ("cloudflare", "external broker", "direct", "tailscale", "relay")
        found = [self.uses_proxy(kind, "192.0.2.1") for kind in kinds]
        self.assertEqual(found, [True, True, False, False, False])

    def test_loopback_and_the_tailnet_never_do(self):
        for host in ("localhost", "127.64.3.9", "::1", "100.101.1.2", "nats.tail1.ts.net"):
            self.assertFalse(self.uses_proxy("external broker", host), host)

    def test_no_proxy_has_domains_ranges_and_ports(self):
        for entry in ("example.com", ".example.com", "*.example.com", "*", "a.example.com:443"):
            self.assertFalse(self.uses_proxy("cloudflare", "a.example.com", "x, " + entry), entry)
        self.assertTrue(self.uses_proxy("cloudflare", "badexample.com", "example.com"))
        self.assertFalse(self.uses_proxy("external broker", "192.0.2.7", "192.0.2.0/24"))


class Greeted(asyncio.Protocol):
    def __init__(self):
        self.greeting = asyncio.get_event_loop().create_future()

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.greeting.set_result(data)
        self.transport.close()


class Connect(unittest.IsolatedAsyncioTestCase):
    async def dial(self, answer, login="", is_up=True):
        async def serve(reader, writer):
            self.request = await reader.readuntil(b"\r\n\r\n")
            writer.write(answer)
            writer.close()

        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        self.addCleanup(server.close)
        url = f"http://{login}127.0.0.1:{server.sockets[0].getsockname()[1]}"
        if not is_up:
            server.close()
        with mock.patch.dict(os.environ, {"https_proxy": url}, clear=True):
            way = Way("external broker", "nats.invalid", 4222, False, None)
            return await (await Dialler().open(way, Greeted, 30)).greeting

    async def test_the_proxy_gets_name_and_login_and_no_byte_of_a_greeting_is_lost(self):
        greeting = await self.dial(b"HTTP/1.1 200 OK\r\nVia: p\r\n\r\nINFO {}", "al:p%40ss@")
        self.assertEqual(greeting, b"INFO {}")
        self.assertTrue(self.request.startswith(b"CONNECT nats.invalid:4222 HTTP/1.1\r\n"))
        self.assertIn(b"Proxy-Authorization: Basic YWw6cEBzcw==\r\n", self.request)

    async def test_failures_name_the_proxy_and_not_its_password(self):
        for answer, is_up, expected in (
            (b"HTTP/1.1 407 Login\r\n\r\n", True, r"refuses the login \(407\)"),
            (b"HTTP/1.0 403 No\n\n", True, "answers 403 for nats.invalid:4222"),
            (b"SSH-2.0-x\r\n", True, "does not answer in HTTP"),
            (b"", True, "closed the connection"),
            (b"", False, "does not answer: connection refused"),
        ):
            with self.assertRaisesRegex(Failed, rf"^the proxy 127.0.0.1:\d+ {expected}$"):
                await self.dial(answer, "al:hunter2@", is_up)
