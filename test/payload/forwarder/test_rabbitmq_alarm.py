"""An alarm of RabbitMQ is named while it lasts, and loses no frame of an open stream."""

import sys
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "payload"))

from forwarder.relay.rabbitmq_link import RabbitLink


class Alarm(unittest.TestCase):
    def test_open_streams_go_on_and_the_problem_ends_with_the_alarm(self):
        fleet = mock.Mock()
        fleet.name = b"a"
        link = RabbitLink(fleet, "mq")
        link.is_logged_in, link._message = True, None
        link.connected("rabbitmq")
        link.received(SimpleNamespace(name="Connection.Blocked", reason="low on disk"))
        self.assertIn("low on disk", link.problem)
        with mock.patch.object(link, "_publish") as publish:
            link.send(b"b", b"frame")
        publish.assert_called_once()
        link.received(SimpleNamespace(name="Connection.Unblocked"))
        self.assertEqual((link.problem, link.path), (None, "rabbitmq"))
