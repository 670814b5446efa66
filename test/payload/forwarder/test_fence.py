"""When a leader that is cut off stops its services. Run by units.test.ts."""

import json
import math
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "payload"))

from forwarder.leader import fence, start_hold
from forwarder.leader.leader_record import Assignment
from forwarder.leader.leadership import Leadership

THREE = fence.Terms(840, "s", ("s", "v"), 2)
FIVE = fence.Terms(840, "s", ("s", "v", "w", "x"), 3)


class Lease(unittest.TestCase):
    """The leader is `a`. It has just heard all voters."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.state, self.now, self.jump = folder.name, 5000.0, 1e9
        clocks = {"monotonic": lambda: self.now, "time": lambda: self.now + self.jump}
        for name, clock in clocks.items():
            patch = mock.patch("time." + name, clock)
            patch.start()
            self.addCleanup(patch.stop)
        self.terms, self.deployed = THREE, Assignment("a", 1)
        self.restart()
        self.runs_after(2, "svwx")

    def restart(self):
        self.leadership = Leadership(self.state, mock.Mock())
        self.look()

    def look(self):
        self.leadership.check("a", self.deployed)
        self.leadership.keep_lease(self.terms)

    def runs_after(self, seconds, heard="", **answer):
        """Lets time pass in which these voters answer. Returns whether the services may run."""
        body = json.dumps({"leader": {"node": "a", "term": 1}, **answer}).encode()
        for _ in range(seconds // 2):
            self.now += 2
            for peer in heard:
                self.leadership.hear(peer, body, True)
            self.look()
        return fence.seconds_left(self.state) > 0

    def test_outlasts_a_short_cut_and_ends_before_a_failover(self):
        self.assertTrue(self.runs_after(300))
        self.assertTrue(self.runs_after(536))
        self.assertFalse(self.runs_after(6))
        self.assertTrue(self.runs_after(2, "v"))

    def test_goes_on_with_a_quorum_or_with_the_standby(self):
        cases = [(THREE, "v", True), (FIVE, "vw", True), (FIVE, "s", True), (FIVE, "v", False)]
        for self.terms, heard, runs in cases:
            with self.subTest(heard=heard):
                self.runs_after(2, "svwx")
                self.assertEqual(self.runs_after(2000, heard), runs)

    def test_goes_on_while_too_few_voters_miss_it(self):
        self.terms = fence.Terms(840, "s", ("s", "v", "w"), 3)
        self.assertTrue(self.runs_after(2000, "v"))

    def test_ends_soon_after_the_standby_if_the_others_have_long_missed_it(self):
        self.terms = FIVE
        self.runs_after(2000, "s")
        self.assertFalse(self.runs_after(22))

    def test_counts_from_when_the_voters_last_heard_its_daemon(self):
        for missed in range(2, 1000, 2):
            absence = {"leader": "a", "missedSeconds": missed}
            self.assertTrue(self.runs_after(2, "sv", absence=absence))
        self.assertFalse(self.runs_after(22))

    def test_is_not_renewed_by_voters_that_know_a_successor(self):
        self.runs_after(900)
        self.assertFalse(self.runs_after(10, "sv", leader={"node": "s", "term": 2}))

    def test_is_extended_only_by_the_newest_successor_that_says_it_has_not_started(self):
        waiting = {"node": "s", "term": 2, "confirmed": False}
        self.assertTrue(self.runs_after(5000, "sv", leader=waiting))
        self.assertFalse(self.runs_after(22, "v", leader=waiting))
        self.runs_after(2, "v", leader=dict(waiting, node="w", term=3))
        self.assertFalse(self.runs_after(2, "s", leader=waiting))

    def successor(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        successor = Leadership(folder.name, mock.Mock())
        successor.check("s", Assignment("s", 2))
        return successor, folder.name

    def test_ends_before_the_services_of_a_successor_that_is_cut_off_may_start(self):
        successor, state = self.successor()
        self.runs_after(900)
        self.leadership.hear("s", json.dumps(successor.for_ping("a")).encode(), True)
        self.assertTrue(self.runs_after(18))
        self.assertFalse(self.runs_after(2))
        self.assertEqual(start_hold.seconds_left(state), start_hold.STOP_SECONDS)

    def test_a_successor_does_not_wait_for_followers(self):
        successor, state = self.successor()
        answer = json.dumps(successor.for_ping("v")).encode()
        successor.hear("v", answer, True)
        successor.for_ping("v")
        self.assertEqual(start_hold.seconds_left(state), 0)

    def test_a_successor_promises_nothing_that_it_cannot_record(self):
        successor, state = self.successor()
        with mock.patch("os.utime", side_effect=OSError):
            self.assertNotIn("confirmed", successor.for_ping("a")["leader"])

    def test_is_not_renewed_by_workers(self):
        self.runs_after(900)
        self.leadership.hear("v", b"{}", False)
        self.assertFalse(self.runs_after(2))

    def test_keeps_its_end_over_a_restart_and_over_jumps_of_the_clock(self):
        self.runs_after(400)
        self.restart()
        for jump in (3600, -7200):
            self.jump += jump
            self.assertTrue(self.runs_after(200))
        self.assertFalse(self.runs_after(44))
        self.restart()
        self.assertFalse(self.runs_after(2))

    def test_ends_if_the_forwarder_dies(self):
        self.now += 842
        self.assertLess(fence.seconds_left(self.state), 0)

    def test_is_lifted_with_the_fence_but_not_by_a_move(self):
        self.runs_after(900)
        self.terms, self.deployed = None, Assignment("s", 2)
        self.assertFalse(self.runs_after(2))
        self.deployed = Assignment("a", 3)
        self.look()
        self.assertEqual(fence.seconds_left(self.state), math.inf)


class Reading(unittest.TestCase):
    def test_a_fence_that_makes_no_sense_is_none(self):
        good = {"seconds": 840, "standby": "s", "witnesses": ["s", "v"], "quorum": 2}
        self.assertEqual(fence.terms_in({"leader": {"fence": good}}), THREE)
        for bad in ({"quorum": 3}, {"quorum": 0}, {"seconds": "x"}, {"witnesses": 1}):
            self.assertIsNone(fence.terms_in({"leader": {"fence": {**good, **bad}}}))


if __name__ == "__main__":
    unittest.main()
