"""Which certificates the forwarder trusts. Needs `openssl`."""

import asyncio
import pathlib
import ssl
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parents[3] / "payload"))
from forwarder.http.dial import Dialler, Failed
from forwarder.http.wire import Wire

# Without a configuration, the authority has no keyUsage, and the broker no authorityKeyIdentifier.
MAKE = """
key="-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"
openssl req -x509 $key -keyout ca.key -out ca.crt -subj /CN=own
echo subjectAltName=DNS:broker.test > names
openssl req $key -keyout broker.key -subj /CN=broker.test |
  openssl x509 -req -CA ca.crt -CAkey ca.key -CAcreateserial -extfile names -out broker.crt
"""


class OwnAuthority(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        subprocess.run(["sh", "-ec", MAKE], cwd=self.folder, check=True, capture_output=True)

    async def connect(self, name, ca_file=None, certificate=None):
        loop, context = asyncio.get_running_loop(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / "broker.crt", self.folder / "broker.key")
        server = await loop.create_server(asyncio.Protocol, "127.0.0.1", 0, ssl=context)
        dialler = Dialler()
        dialler.trust(ca_file)
        transport, wire = await loop.create_connection(Wire, *server.sockets[0].getsockname())
        try:
            await dialler.secure(wire, name, 30, certificate)
            return "connected"
        except Failed as failure:
            return str(failure)
        finally:
            transport.abort()
            server.close()

    def test_one_that_plain_openssl_has_made_is_trusted(self):
        authority = self.folder / "ca.crt"
        for trust in {"ca_file": authority}, {"certificate": authority.read_text()}:
            self.assertEqual(asyncio.run(self.connect("broker.test", **trust)), "connected")

    def test_the_name_and_the_issuer_are_still_checked(self):
        for name, ca_file in ("other.test", self.folder / "ca.crt"), ("broker.test", None):
            self.assertRegex(asyncio.run(self.connect(name, ca_file)), "^certificate")
