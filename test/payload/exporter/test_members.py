"""What the exporter reports about self-managed nodes."""

import os
import sys
import unittest
from unittest import mock

sys.dont_write_bytecode = True
PAYLOAD = os.path.join(os.path.dirname(os.path.abspath(__file__)), *[".."] * 3, "payload")
sys.path.insert(0, PAYLOAD)

from exporter import exposition, member_watch


def page(heard=5, watched=None, error=None):
    status = {"alive": ["studio"], "heard": {"studio": heard}, "leaderId": "studio", "error": error}
    sources = mock.patch.multiple(
        member_watch,
        release=lambda: {"launch": {"argv": []}},
        health=mock.Mock(status_fact=lambda *_: status),
        forwarder_status=mock.Mock(fact=lambda: watched and {"watched": {"studio": watched}}),
    )
    with sources, mock.patch.dict(os.environ, SELF_MANAGED="studio"):
        lines = exposition.render(member_watch.look()).splitlines()
    return [line for line in lines if not line.startswith("#")]


def both(value):
    return [f'p2p_member_{what}{{member="studio"}} {value}' for what in ("up", "leads")]


class Members(unittest.TestCase):
    def test_only_a_recent_heartbeat_counts(self):
        self.assertEqual((page(), page(heard=90)), (both(1), both(0)))

    def test_the_forwarder_knows_sooner(self):
        self.assertEqual(page(watched={"up": [], "daemon": "up"}), both(0))
        self.assertEqual(page(watched={"up": ["direct"], "daemon": "refused"}), both(0))

    def test_a_host_whose_daemon_is_down_says_nothing(self):
        self.assertEqual(page(error="refused"), [])
