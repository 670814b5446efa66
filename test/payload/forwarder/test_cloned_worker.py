"""What a worker whose disk has another fleet's term takes from the voters."""

import json
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "payload"))

from forwarder.leader.leader_record import Assignment
from forwarder.leader.leadership import Leadership

OTHER_FLEET = {"node": "test-hub", "term": 7}
CLONED = {"leader": OTHER_FLEET, "confirmed": True, "deployed": OTHER_FLEET}


def says(node, term, confirmed=True):
    return {"leader": {"node": node, "term": term, "confirmed": confirmed}}


class Host:
    def __init__(self, name, state):
        self.name, self.leadership = name, Leadership(state, mock.Mock())

    def gets_list(self, node, term):
        self.deployed = Assignment(node, term)
        self.leadership.check(self.name, self.deployed)

    def hears(self, peer, answer, is_voter=True):
        """Returns the leader that this host then names in its answers to pings."""
        self.leadership.hear(peer, json.dumps(answer).encode(), is_voter)
        self.leadership.check(self.name, self.deployed)
        answer = self.leadership.for_ping("hub-1")
        return {key: value for key, value in answer.items() if key == "leader"}


class ClonedWorker(unittest.TestCase):
    def setUp(self):
        self.now = 5000.0
        self.patch("time.monotonic", lambda: self.now)
        self.patch("forwarder.disk_thread.submit", lambda work: work())
        self.patch("forwarder.disk_thread.flush_soon", lambda _: None)

    def patch(self, name, value):
        patch = mock.patch(name, value)
        self.addCleanup(patch.stop)
        return patch.start()

    def host(self, name, on_disk=None):
        """Returns a host of a fleet that hub-1 leads in term 1."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        if on_disk:
            Path(folder.name, "leader.json").write_text(json.dumps(on_disk))
        host = Host(name, folder.name)
        host.gets_list("hub-1", 1)
        return host

    def test_records_that_the_listed_leader_runs_and_keeps_its_term(self):
        clone = self.host("gpu-2", CLONED)
        self.assertEqual(clone.hears("hub-3", says("hub-1", 1)), says("hub-1", 8))
        clone.gets_list("hub-2", 2)
        self.assertEqual(clone.hears("hub-3", says("hub-2", 2, False)), says("hub-2", 9, False))
        self.assertEqual(clone.hears("hub-3", says("hub-2", 2)), says("hub-2", 9))
        self.assertEqual(clone.hears("hub-1", says("hub-1", 1)), says("hub-2", 9))

    def test_helps_to_depose_a_leader_that_has_lost_the_voters(self):
        workers = [self.host("gpu-1"), self.host("gpu-2", CLONED)]
        for worker in workers:
            worker.gets_list("hub-2", 2)
        answers = {one.name: one.hears("hub-3", says("hub-2", 2)) for one in workers}
        self.patch("forwarder.leader.leadership.leading_daemon_pid", lambda _: 4242)
        kill = self.patch("os.kill", mock.Mock())
        old = self.host("hub-1")
        self.now += 60
        for name in old.leadership.peers_to_ask(list(answers)):
            old.hears(name, answers[name], is_voter=False)
        kill.assert_called_once()

    def test_does_not_take_a_workers_word(self):
        clone = self.host("gpu-2", CLONED)
        answer = clone.hears("gpu-1", says("hub-1", 1), is_voter=False)
        self.assertEqual(answer, says("hub-1", 8, False))

    def test_does_not_take_an_earlier_term_of_the_same_leader_for_this_one(self):
        clone = self.host("gpu-2", CLONED)
        clone.gets_list("hub-2", 2)
        clone.gets_list("hub-1", 3)
        self.assertEqual(clone.hears("hub-3", says("hub-1", 1)), says("hub-1", 10, False))

    def test_a_worker_with_an_old_list_does_not_return_to_the_replaced_leader(self):
        worker = self.host("gpu-1")
        worker.hears("hub-3", says("hub-2", 2))
        self.assertEqual(worker.hears("hub-1", says("hub-1", 1)), says("hub-2", 2))

    def test_a_leader_knows_by_itself_whether_it_runs(self):
        leader = self.host("hub-1", CLONED)
        self.assertFalse(leader.hears("hub-3", says("hub-1", 1))["leader"].get("confirmed"))
