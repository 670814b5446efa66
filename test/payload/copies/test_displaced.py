"""A copy from the leader meets a file that the worker has made itself."""

import os
from unittest import mock

from test_manifest import MODEL, SAMPLES, archive
from test_space import PERCENT, OnSmallDisk
from test_standby import make_database

from agent.copies import copy_status
from copies.copy_job import Job
from copies.copy_rules import Rule

KEPT = "data/displaced/" + MODEL


class Displaced(OnSmallDisk):
    def setUp(self):
        super().setUp()
        quiet = mock.patch("copies.copy_displaced.log")
        quiet.start()
        self.addCleanup(quiet.stop)
        self.fill(82, limit=85)

    def named(self):
        return copy_status.fact(str(self.root)).get("displaced")

    def test_the_latest_newer_file_is_kept_and_named(self):
        for content in (b"mine", b"mine again"):
            (self.service / MODEL).write_bytes(content)
            self.assertEqual(self.receive().failures, {})
            self.assertEqual((self.own(MODEL), self.own(KEPT)), (archive("first"), content))
        self.assertEqual(self.named(), {"files": 1, "paths": [MODEL]})

    def test_a_file_of_the_leader_s_does_not_push_it_out(self):
        (self.service / MODEL).write_bytes(b"mine")
        self.receive()
        self.leader.write(MODEL, archive("rolled back"), modified=5)
        self.receive()
        self.assertEqual((self.own(MODEL), self.own(KEPT)), (archive("rolled back"), b"mine"))

    def test_each_former_leader_s_model_is_kept_whatever_its_time(self):
        self.receive()
        for self.leader.term, modified in ((2, 5), (3, 9999)):
            self.leader.write(MODEL, archive(f"of term {self.leader.term}"), modified)
            self.receive()
        kept = {path: self.own("data/displaced/" + path) for path in self.named()["paths"]}
        self.assertEqual(
            kept,
            {
                "models/term-1/best.pth": archive("first"),
                "models/term-2/best.pth": archive("of term 2"),
            },
        )
        self.assertEqual(self.own(MODEL), archive("of term 3"))

    def test_a_former_leader_s_training_file_is_kept_if_a_much_smaller_one_replaces_it(self):
        rule = Rule("training-files", [SAMPLES], [], 60, 1 << 30)
        # Only the last of these has less than half of a file from an earlier term.
        for self.leader.term, size in ((1, 90_000), (1, 20_000), (2, 15_000), (3, 1000)):
            self.leader.write(SAMPLES, archive("x" * size))
            Job(self.host, rule, self.leader).run(float("inf"))
        self.assertEqual(self.named()["paths"], ["data/training/term-2/a.npz"])
        kept = self.own("data/displaced/data/training/term-2/a.npz")
        self.assertEqual((kept, self.own(SAMPLES)), (archive("x" * 15_000), archive("x" * 1000)))

    def test_a_model_that_the_new_leader_has_had_is_not_fetched_again_or_kept(self):
        self.receive()
        self.leader.term = 2
        self.receive()
        self.assertEqual(self.leader.fetched, [MODEL])
        self.leader.write(MODEL, archive("second"))
        self.receive()
        self.assertEqual((self.own(MODEL), self.named()), (archive("second"), None))

    def test_a_host_that_has_led_twice_keeps_both_champions(self):
        for term in (1, 3):
            self.host.marks().mark(term, [])
            (self.service / MODEL).write_bytes(b"%d" % term)
            os.utime(self.service / MODEL, (0, term))
            self.receive()
        self.assertEqual(self.own(KEPT) + self.own("data/displaced/models/term-3/best.pth"), b"13")

    def test_an_equal_or_older_file_is_not_kept(self):
        for content, modified in ((archive("first"), 9999), (b"stale", 5)):
            (self.service / MODEL).write_bytes(content)
            os.utime(self.service / MODEL, (0, modified))
            self.receive()
            self.assertEqual((self.own(MODEL), self.named()), (archive("first"), None))

    def test_a_former_leader_keeps_what_its_successor_has_emptied(self):
        self.host.marks().mark(1, [])
        (self.service / MODEL).write_bytes(b"m" * 999)
        os.utime(self.service / MODEL, (0, 5))
        self.receive()
        self.assertEqual(self.own(KEPT), b"m" * 999)

    def test_a_database_is_kept_with_what_only_its_log_has(self):
        self.leader.write("models/a.db", 2)
        make_database(self.service / "models/a.db", 7, leaves_log=True)
        os.utime(self.service / "models/a.db", (0, 5))
        self.receive()
        places = ("models/a.db", "data/displaced/models/a.db")
        self.assertEqual([self.rows(self.service / one) for one in places], [2, 7])

    def test_it_stays_in_place_while_another_volume_has_no_space_for_it(self):
        mine = b"m" * 2 * PERCENT
        (self.service / MODEL).write_bytes(mine)
        with mock.patch("os.link", side_effect=OSError):
            self.assertIn("is newer, and cannot be kept", self.receive().failures[MODEL].error)
            self.assertEqual(self.own(MODEL), mine)
            self.fill(60)
            self.receive()
        self.assertEqual((self.own(MODEL), self.own(KEPT)), (archive("first"), mine))
