"""What a leader that hears no voter takes from workers. Run by units.test.ts."""

import json
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "payload"))

from forwarder.leader import leader_record, tenure
from forwarder.leader.leader_record import Assignment
from forwarder.leader.leadership import Leadership


def says(node, term, confirmed=True):
    return {"leader": {"node": node, "term": term, "confirmed": confirmed}}


STILL_A, NOW_B, CLONE_OF_B = says("a", 1), says("b", 2), says("b", 7)


class CutOffLeader(unittest.TestCase):
    """The daemon of `a` leads in term 1, and has heard no voter for a minute."""

    def setUp(self):
        self.now = 5000.0
        self.patch("time.monotonic", lambda: self.now)
        self.patch("forwarder.leader.leadership.leading_daemon_pid", lambda _: 4242)
        self.patch("forwarder.disk_thread.submit", lambda work: work())
        self.patch("forwarder.disk_thread.flush_soon", lambda _: None)
        self.kill = self.patch("os.kill", mock.Mock())
        self.begin()

    def patch(self, name, value):
        patch = mock.patch(name, value)
        self.addCleanup(patch.stop)
        return patch.start()

    def begin(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.state, self.deployed = folder.name, Assignment("a", 1)
        self.kill.reset_mock()
        self.restart()
        self.steps_down([], 60)

    def restart(self):
        self.leadership = Leadership(self.state, mock.Mock())
        self.leadership.check("a", self.deployed)

    def steps_down(self, answers, seconds=200):
        """Lets time pass in which each worker gives its answer when asked. None is no answer."""
        workers = {f"w{number}": answer for number, answer in enumerate(answers)}
        for _ in range(seconds // 2):
            self.now += 2
            for name in self.leadership.peers_to_ask(list(workers)):
                if workers[name] is not None:
                    self.leadership.hear(name, json.dumps(workers[name]).encode(), False)
            self.leadership.check("a", self.deployed)
        return self.kill.called

    def hear_voter(self, answer):
        self.leadership.hear("v", json.dumps(answer).encode(), True)
        self.leadership.check("a", self.deployed)
        return leader_record.load(self.state)

    def test_needs_two_workers_and_most_of_those_that_answer(self):
        cases = [
            ([NOW_B], False),
            ([says("w0", 9), None, None], False),
            ([NOW_B, says("c", 2)], False),
            ([NOW_B, NOW_B, STILL_A, {}], False),
            ([NOW_B, NOW_B] + [STILL_A] * 9, False),
            ([says("b", 2, confirmed=False)] * 3, False),
            ([says("b", 1)] * 3, False),
            ([NOW_B, NOW_B], True),
            ([NOW_B, CLONE_OF_B, STILL_A], True),
            ([NOW_B, NOW_B, None, None, None], True),
        ]
        for answers, expected in cases:
            with self.subTest(answers=answers):
                self.begin()
                self.assertEqual(self.steps_down(answers), expected)

    def test_does_not_take_the_first_two_answers_for_a_majority(self):
        with mock.patch("random.sample", lambda names, count: names[:count]):
            self.assertFalse(self.steps_down([NOW_B, NOW_B, STILL_A, STILL_A, STILL_A]))

    def test_asks_a_large_fleet_at_once_when_two_agree(self):
        self.assertTrue(self.steps_down([NOW_B] * 500, seconds=4))

    def test_ignores_workers_while_a_voter_answers(self):
        self.hear_voter(STILL_A)
        self.assertFalse(self.steps_down([NOW_B] * 3, seconds=28))

    def test_keeps_its_term_so_that_it_does_not_depose_its_successor(self):
        self.assertFalse(self.steps_down([says("a", 8)] * 3))
        self.assertEqual(self.leadership.for_ping("v"), STILL_A)
        self.assertEqual(tenure.led(self.state), 1)
        self.assertTrue(self.hear_voter(NOW_B).deposes("a"))

    def test_passes_nothing_on_until_a_voter_has_said_it(self):
        self.assertTrue(self.steps_down([CLONE_OF_B] * 2))
        self.restart()
        self.assertTrue(leader_record.load(self.state).deposes("a"))
        self.assertEqual(self.leadership.for_ping("v"), {})
        self.assertTrue(self.hear_voter(says("c", 2, confirmed=False)).deposes("a"))
        self.hear_voter(says("c", 2))
        self.assertEqual(self.leadership.for_ping("v"), says("c", 2))

    def test_may_lead_again_if_a_voter_says_so(self):
        self.steps_down([CLONE_OF_B] * 2)
        self.assertEqual(self.hear_voter(STILL_A).leader, ("a", 1))

    def test_takes_no_term_from_workers_into_a_later_assignment(self):
        self.steps_down([CLONE_OF_B] * 2)
        self.deployed = Assignment("c", 2)
        self.restart()
        self.assertTrue(leader_record.load(self.state).deposes("a"))
        self.deployed = Assignment("a", 3)
        self.restart()
        self.assertEqual(self.leadership.for_ping("v"), says("a", 3))

    def test_starts_no_services_on_an_answer_that_names_a_successor(self):
        self.steps_down([NOW_B])
        self.assertFalse(tenure.has_heard(self.state))
        self.steps_down([STILL_A])
        self.assertTrue(tenure.has_heard(self.state))
