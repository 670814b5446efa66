"""Messages of brokers in pieces of any size, and the file with their addresses. Run by units.test.ts."""
import json
import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "..", "payload", "forwarder")))

import nats_link
import rabbitmq_link
import redis_link
from brokers import read_brokers
from dial import Failed
from values import Mistake

PASSWORD = "pl4nted"


def pieces(reader, data, size):
    """Returns what a reader parses from data that arrives in pieces of that size."""
    return [message for at in range(0, len(data), size) for message in reader.take(memoryview(data)[at: at + size])]


class Readers(unittest.TestCase):
    def whole(self, make, data, expected):
        for size in (1, 2, 7, len(data)):
            self.assertEqual([str(one) for one in pieces(make(), data, size)], [str(one) for one in expected])

    def test_nats(self):
        data = b"INFO {}\r\nMSG p2p.a.b 1 _INBOX.x 4\r\nA\r\nB\r\nHMSG _INBOX.x 3 16 16\r\nNATS/1.0 503\r\n\r\n\r\nPING\r\n"
        self.whole(nats_link.Reader, data, [
            (b"INFO", b"{}"), (b"MSG", b"p2p.a.b", b"", b"A\r\nB"), (b"MSG", b"_INBOX.x", b"NATS/1.0 503\r\n\r\n", b""), (b"PING", b""),
        ])

    def test_redis(self):
        data = b"%2\r\n$6\r\nserver\r\n$5\r\nredis\r\n+v\r\n:7\r\n>3\r\n$1\r\na\r\n$0\r\n\r\n$4\r\n\r\n\r\n\r\n:0\r\n$-1\r\n_\r\n"
        self.whole(redis_link.Reader, data, [[b"server", b"redis", b"v", 7], [b"a", b"", b"\r\n\r\n"], 0, None, b""])
        refusal = redis_link.Reader().take(b"-WRONGPASS no\r\n")[0]
        self.assertIsInstance(refusal, Failed)

    def test_rabbitmq(self):
        data = rabbitmq_link.method((10, 10), b"x", 0) + rabbitmq_link.frame(3, b"\xce\xce") + rabbitmq_link.frame(8, b"", 0)
        self.whole(rabbitmq_link.Reader, data, [(1, b"\0\x0a\0\x0ax"), (3, b"\xce\xce"), (8, b"")])

    def test_too_large_or_unknown_data_ends_the_connection(self):
        for make, data in (
            (nats_link.Reader, b"MSG a 1 99999999\r\n"), (nats_link.Reader, b"x" * (65 << 10)), (nats_link.Reader, b"MSG a 1 -1\r\n"),
            (redis_link.Reader, b"$99999999\r\n"), (redis_link.Reader, b":" + b"1" * (65 << 10)),
            (rabbitmq_link.Reader, b"HTTP/1.1 400 Bad Request\r\n\r\n"), (rabbitmq_link.Reader, b"\1\0\0\xff\xff\xff\xff"),
        ):
            with self.assertRaises(ValueError):
                make().take(data)


class Logins(unittest.TestCase):
    def read(self, url, **more):
        return read_brokers(json.dumps({"r": {"url": url, **more}}).encode())["r"]

    def test_are_read_from_every_part_of_a_url(self):
        broker = self.read("amqps://us%40er:p%2Fw@[fd00::1]:77/v%2Fh", name="relay", certificate="PEM")
        self.assertEqual(tuple(broker), ("rabbitmq", "fd00::1", 77, True, "us@er", "p/w", "v/h", "relay", "PEM"))
        broker = self.read("tls://token@nats.example.com")
        self.assertEqual(tuple(broker), ("nats", "nats.example.com", 4222, True, "token", None, "", "nats.example.com", None))

    def test_errors_never_contain_the_secret(self):
        url = "https://user:%s@host" % PASSWORD
        for text in (json.dumps({"r": {"url": url}}), json.dumps({"r": url}), json.dumps([url]), url, json.dumps({"r": {"url": "tls://u:%s@h:port" % PASSWORD}})):
            with self.assertRaises(Mistake) as told:
                read_brokers(text.encode())
            self.assertNotIn(PASSWORD, str(told.exception))


if __name__ == "__main__":
    unittest.main()
