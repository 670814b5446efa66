"""The brokers' libraries, from the wheels that libraries.slow.test.ts names in WHEELS."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PAYLOAD = str(Path(__file__).resolve().parents[3] / "payload")
WHEELS = os.environ["WHEELS"].split(":")
sys.path.insert(0, PAYLOAD)

from forwarder.http.dial import Failed
from forwarder.relay import libraries, nats_link, rabbitmq_link, redis_codec


def nats():
    return nats_link.Reader(libraries.load("nats", nats_link.MODULES, WHEELS))


def redis():
    return redis_codec.Codec(libraries.load("redis", redis_codec.MODULES, WHEELS))


def rabbitmq():
    return rabbitmq_link.Reader(libraries.load("pamqp", ["frame"], WHEELS))


class Readers(unittest.TestCase):
    def in_any_pieces(self, make, data, expected, view=lambda message: message):
        for size in (1, 2, 7, len(data)):
            reader, starts = make(), range(0, len(data), size)
            found = [one for at in starts for one in reader.take(memoryview(data)[at : at + size])]
            self.assertEqual([view(one) for one in found], expected)

    def test_nats(self):
        absent = b"NATS/1.0 503\r\n\r\n"
        data = b"INFO {}\r\nMSG p2p.a.b 1 _INBOX.x 4\r\nA\r\nB\r\n"
        data += b"HMSG _INBOX.x 3 16 16\r\n" + absent + b"\r\nPING\r\n-ERR 'No'\r\n"
        messages = [(b"MSG", b"p2p.a.b", b"", b"A\r\nB"), (b"MSG", b"_INBOX.x", absent, b"")]
        self.in_any_pieces(nats, data, [(b"INFO", {}), *messages, (b"PING",), (b"-ERR", "'no'")])

    def test_redis(self):
        data = b"%2\r\n$6\r\nserver\r\n$5\r\nredis\r\n+v\r\n:7\r\n"
        data += b">3\r\n$1\r\na\r\n$0\r\n\r\n$4\r\n\r\n\r\n\r\n:0\r\n_\r\n"
        expected = [{b"server": b"redis", b"v": 7}, [b"a", b"", b"\r\n\r\n"], 0, None]
        self.in_any_pieces(redis, data, expected)

    def test_refusals_of_redis_are_replies(self):
        replies = redis().take(b"-WRONGPASS no\r\n-NOPERM never\r\n:1\r\n")
        self.assertEqual([type(one) for one in replies], [Failed, Failed, int])
        self.assertEqual(str(replies[1]), "it says NOPERM never")

    def test_rabbitmq(self):
        data = b"\1\0\1\0\0\0\4\0\x32\0\x15\xce" + b"\3\0\1\0\0\0\2\xce\xce\xce"
        data += b"\x08\0\0\0\0\0\0\xce"
        expected = ["Queue.BindOk", "ContentBody", "Heartbeat"]
        self.in_any_pieces(rabbitmq, data, expected, lambda frame: frame.name)
        self.assertEqual(rabbitmq().take(data)[1].value, b"\xce\xce")

    def test_too_large_or_unknown_data_ends_the_connection(self):
        http = b"HTTP/1.1 400 Bad Request\r\n\r\n"
        endless_list = b"*99999999\r\n" + (b"$9999\r\n" + b"x" * 9999 + b"\r\n") * 200
        cases = {
            nats: [http, b"MSG a 1 99999999\r\n", b"x" * (65 << 10), b"MSG a 1 -1\r\n"],
            redis: [http, b"$99999999\r\n", b":" + b"1" * (65 << 10), b"*1\r\n" * 9999],
            rabbitmq: [http, b"\1\0\0\xff\xff\xff\xff\0", b"\1\0\0\0\0\0\4\xff\xff\xff\xff\xce"],
        }
        cases[redis].append(endless_list)
        for make, inputs in cases.items():
            for data in inputs:
                with self.subTest(data[:30]), self.assertRaises(ValueError):
                    make().take(data)


class Loading(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def run_alone(self, code):
        start = f"import sys; sys.path += {[PAYLOAD, str(self.folder)]}\n"
        start += "from forwarder.relay import libraries\n"
        done = subprocess.run([sys.executable, "-IBc", start + code], capture_output=True)
        return (done.stdout + done.stderr).decode()

    def test_ignores_the_daemons_packages(self):
        for name in ("redis", "async_timeout", "hiredis", "cryptography", "jwt", "aiohttp"):
            (self.folder / f"{name}.py").write_text(f"print('{name} of the daemon')")
        code = f"libraries.load('redis', {redis_codec.MODULES}, {WHEELS})\n"
        code += f"libraries.load('nats', {nats_link.MODULES}, {WHEELS})\n"
        self.assertEqual(self.run_alone(code), "")

    def test_names_a_damaged_wheel(self):
        wheel = self.folder / "pamqp.whl"
        wheel.write_text("not an archive")
        output = self.run_alone(f"libraries.load('pamqp', ['frame'], ['{wheel}'])")
        self.assertIn("pamqp cannot be loaded (its wheel is missing or damaged)", output)


if __name__ == "__main__":
    unittest.main()
