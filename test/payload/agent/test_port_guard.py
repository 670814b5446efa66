"""The port guard in a real venv, against programs that listen as RingRift's do."""

import http.client
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import unittest

from private import PAYLOAD, needs_root
from test_data_guard import make_venv
from test_takeover import InFolder

from agent import paths
from agent.guards import guards

NODE = "127.83.139.29"
LISTENS = """import asyncio, socket, sys
port = int(sys.argv[1])
def bound(family, kind, address):
    with socket.socket(family, kind) as one:
        one.bind(address)
        return one.getsockname()[0]
async def served():
    async with await asyncio.start_server(print, "0.0.0.0", 0) as server:
        return server.sockets[0].getsockname()[0]
V4, V6, TCP, UDP = socket.AF_INET, socket.AF_INET6, socket.SOCK_STREAM, socket.SOCK_DGRAM
print(bound(V4, TCP, ("0.0.0.0", port)), bound(V4, TCP, ("", 0)), asyncio.run(served()))
print(bound(V6, TCP, ("::", 0)), bound(V4, TCP, ("127.0.0.2", 0)), bound(V4, UDP, ("", 0)))
"""
UNGUARDED = ["0.0.0.0", "0.0.0.0", "0.0.0.0", "::", "127.0.0.2", "0.0.0.0"]
GUARDED = ["127.0.0.1", NODE, NODE, "::1", "127.0.0.2", "0.0.0.0"]
SERVER = pathlib.Path(PAYLOAD).parent / "lab/daemon/scripts/aria2_data_sync.py"


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


@needs_root
@unittest.skipUnless(sys.platform == "linux", "needs all of 127.0.0.0/8")
class PortGuard(InFolder):
    def setUp(self):
        super().setUp()
        self.addCleanup(shutil.rmtree, paths.VENV)
        make_venv(paths.VENV)
        guards.port_guard.converge()
        self.port = free_port()

    def addresses(self, script, has_forwarder=True, below=0):
        env = {
            "PATH": f"{paths.BASE}/no-tailscale:/bin" if has_forwarder else "/bin",
            "RINGRIFT_P2P_ADVERTISE_HOST": NODE,
            "RINGRIFT_P2P_PORT": str(self.port - below),
        }
        command = [paths.PYTHON, "-B", self.write("scripts/" + script, LISTENS), str(self.port)]
        return subprocess.check_output(command, env=env, text=True).split()

    def test_the_three_programs_listen_on_the_loopback_behind_a_forwarder(self):
        for script in "p2p_orchestrator.py", "master_loop.py", "aria2_data_sync.py":
            self.assertEqual(self.addresses(script), GUARDED)
        self.assertEqual(self.addresses("master_loop.py", below=2), GUARDED)
        self.assertEqual(self.addresses("master_loop.py", below=1)[0], NODE)

    def test_other_programs_and_nodes_without_a_forwarder_listen_as_before(self):
        self.assertEqual(self.addresses("dashboard.py"), UNGUARDED)
        self.assertEqual(self.addresses("p2p_orchestrator.py", has_forwarder=False), UNGUARDED)

    def statuses(self, requests):
        text = SERVER.read_text().replace('"0.0.0.0"', '"127.0.0.1"')
        text = text.replace("server.serve_forever()", "print(flush=True); server.serve_forever()")
        port = free_port()
        script = self.write("scripts/aria2_data_sync.py", text)
        command = [paths.PYTHON, "-B", script, "serve", "--port", str(port)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as server:
            try:
                server.stdout.readline()
                return [self.status(port, *one.split()) for one in requests]
            finally:
                server.kill()

    def status(self, port, method, path):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        self.addCleanup(connection.close)
        connection.request(method, path)
        return connection.getresponse().status

    def test_the_data_server_keeps_to_its_routes(self):
        secret = self.write(".env.local", "KEY=1")
        self.write("models/hex/best.pth", "weights")
        leaks = ["GET /.env.local", "GET /", "GET /models/../.env.local", f"GET /models/{secret}"]
        leaks += ["HEAD /models/%2e%2e/.env.local", "GET /%6dodels/../.env.local"]
        requests = ["GET /health", "GET /models/hex/best.pth", *leaks]
        self.assertEqual(self.statuses(requests), [200, 200] + [404] * len(leaks))
        for path in guards.port_guard.wanted_files(paths.VENV):
            os.unlink(path)
        self.assertEqual(self.statuses(requests), [200] * len(requests))
