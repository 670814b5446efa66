"""The file with the brokers' addresses. Run by units.test.ts."""
import json
import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload")))

from forwarder.config.values import Mistake
from forwarder.relay.brokers import read_brokers

PASSWORD = "pl4nted"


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
