"""While a move is held, the old leader goes on with all that it did before."""

import json
from unittest import mock

from folder_fleet import RATINGS, FolderSource, InFleet, rule
from test_manifest import MODEL, MODELS, archive

from agent.copies import copy_status
from copies.copy_job import Job
from copies.copy_schedule import Schedule
from forwarder.jobs.leader_queue import LeaderQueue
from forwarder.leader import leadership
from forwarder.leader.leader_record import Assignment

GAMES, FROM_LEADER = (
    {**rule("games", ["data/selfplay/**"]), "into": "data/in"},
    rule("models", [MODEL]),
)


class Held(InFleet):
    def setUp(self):
        super().setUp()
        self.standby = self.h3
        self.choose(self.h2)
        for node, rules in (
            (self.h1, [FROM_LEADER, {**GAMES, "untilMoved": True}]),
            (self.h2, [GAMES, {**FROM_LEADER, "untilMoved": True}]),
            (self.w1, [FROM_LEADER]),
        ):
            node.put("copies.json", {**node.host.read("copies.json"), "rules": rules})

    def copies_on(self, node):
        """Returns the sources of each rule that the node's status shows, with its problems."""
        schedule = Schedule(node.host)
        schedule._reload()
        return {
            one["name"]: [source for name, source in schedule._jobs if name == one["name"]]
            + [problem["error"] for problem in one["problems"]]
            for one in schedule._status()
        }

    def test_copies_follow_the_host_that_leads(self):
        self.assertEqual(self.copies_on(self.h1)["games"], ["h2", "h3", "w1", "w2"])
        self.assertEqual(self.copies_on(self.h2), {"models": ["h1"]})
        self.assertEqual(self.copies_on(self.h3)["standby_data"], ["h1"])
        self.assertEqual(self.copies_on(self.w1), {"models": ["h1"]})
        self.switch(self.h2)
        self.assertEqual(self.copies_on(self.h1), {"models": ["h2"]})
        self.assertEqual(self.copies_on(self.h2), {"games": ["h1", "h3", "w1", "w2"]})
        self.assertEqual(self.copies_on(self.h3)["standby_data"], ["h2"])
        self.assertEqual(self.copies_on(self.w1), {"models": ["h2"]})

    def test_the_old_leader_gives_out_its_files_even_after_a_second_choice(self):
        self.choose(self.h3)
        self.h1.write(MODEL, archive("promoted"))
        Job(self.w1.host, MODELS, FolderSource(self, self.w1.host, "h1")).run(float("inf"))
        self.assertEqual((self.w1.service / MODEL).read_bytes(), archive("promoted"))

    def test_a_successor_whose_restore_has_failed_gives_out_none(self):
        self.confirm(self.h2)
        self.choose(self.h1)
        self.assertFalse(FolderSource(self, self.w1.host, "h2").list_files(MODELS).leads)

    def test_results_go_to_the_old_leader(self):
        queue = LeaderQueue(mock.Mock(state=str(self.w1.state)), mock.Mock())
        self.assertEqual(queue.leader(), "h1")
        self.switch(self.h2)
        self.assertEqual(queue.leader(), "h2")

    def test_the_old_leader_s_loss_is_reported(self):
        self.h1.add(RATINGS, [1])
        (self.h1.service / "data/.p2p-marker").unlink()
        self.assertIn("marker", copy_status.loss(str(self.h1.root)))

    # A write on the forwarder's own thread could come while the test's folder is being removed.
    @mock.patch("forwarder.disk_thread.submit", lambda work: work())
    def test_a_new_host_learns_who_leads_although_an_earlier_version_began_the_move(self):
        def forwarder(node, pid):
            node.save(node.host.leader()._replace(predecessor=None))
            one = leadership.Leadership(str(node.state), mock.Mock())
            with mock.patch.object(leadership, "leading_daemon_pid", return_value=pid):
                one.check(node.name, Assignment("h2", 2))
            return one

        worker = forwarder(self.w1, None)
        worker.hear("h1", json.dumps(forwarder(self.h1, 99).for_ping("w1")).encode(), True)
        worker.check("w1", Assignment("h2", 2))
        self.assertEqual(self.copies_on(self.w1), {"models": ["h1"]})
