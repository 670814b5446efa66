"""How long a host has missed the leader. Run by units.test.ts."""

import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "payload"))

from forwarder.leader.absence import FILE, Absence


class Counting(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.state, self.now = folder.name, 1e9
        self.restart(0)
        self.absence.hear("a")

    def restart(self, pause):
        self.now += pause
        self.absence = Absence(self.state, lambda: self.now)
        self.absence.look("a")

    def wait(self, seconds, leader="a"):
        for _ in range(seconds // 2):
            self.now += 2
            self.absence.look(leader)

    def figures(self):
        report = self.absence.report()
        return report["missedSeconds"], report["heardSecondsAgo"]

    def test_begins_again_with_each_sign_of_the_leader_only(self):
        self.wait(600)
        self.absence.hear("b")
        self.assertEqual(self.figures(), (600, 600))
        self.absence.hear("a")
        self.wait(4)
        self.assertEqual(self.figures(), (4, 4))
        self.restart(0)
        self.assertLessEqual(self.figures()[0], 4)

    def test_goes_on_after_a_restart_without_the_pause(self):
        self.wait(600)
        self.restart(100)
        self.wait(20)
        self.assertEqual(self.figures(), (620, 720))

    def test_begins_again_after_a_long_pause_or_a_jump_of_the_clock(self):
        self.wait(600)
        self.restart(86400)
        self.assertEqual(self.figures(), (0, 87000))
        self.wait(600)
        self.restart(-3600)
        self.assertEqual(self.figures()[0], 0)

    def test_does_not_count_the_time_in_which_the_host_slept(self):
        self.now += 200
        self.absence.look("a")
        self.assertEqual(self.figures(), (10, 200))
        self.now += 2000
        self.absence.look("a")
        self.assertEqual(self.figures(), (0, 2200))

    def test_belongs_to_one_leader(self):
        self.wait(600)
        self.wait(6, "b")
        expected = {"leader": "b", "missedSeconds": 4, "heardSecondsAgo": None}
        self.assertEqual(self.absence.report(), expected)
        self.wait(2, None)
        self.assertIsNone(self.absence.report())

    def test_ignores_a_damaged_file(self):
        for text in ("", "[]", '{"leader": "a", "missed": "x"}'):
            Path(self.state, FILE).write_text(text)
            self.restart(0)
            self.assertEqual(self.figures(), (0, None))
