"""A sender's time for a peer that has just started, and refuses what is signed too early."""

import pathlib
import sys
import unittest
from unittest import mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "payload"))

from forwarder.routing.peer import Peer


class PeerClock(unittest.TestCase):
    def test_is_never_before_the_time_that_the_peer_has_asked_for(self):
        for ahead in (1, 50, 2000):
            peer = mock.Mock(skew=0, **{"fleet.clock.now.return_value": 1_000_000})
            Peer.learn_clock(peer, 1_000_000 + ahead)
            self.assertEqual(Peer.now(peer), 1_000_000 + ahead)
