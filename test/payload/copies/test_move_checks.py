"""What can stop a move is found while the old leader still leads."""

import os
import subprocess
import sys
from unittest import mock

from folder_fleet import GAMES, PERCENT, QUEUE, RATINGS, FolderSource, InFleet
from test_manifest import MODEL, MODELS, SAMPLES, archive

from copies import standby_move
from copies.copy_job import Job
from copies.copy_rules import CopyError

WHOLE = "restored the data of {} from a last copy"


class WithRatings(InFleet):
    def setUp(self):
        super().setUp()
        self.h1.add(RATINGS, range(3))


class Installations(WithRatings):
    def lead_for_long(self, node):
        """Leaves a high term on the disk of the leader."""
        self.term += 5
        self.choose(node)
        self.switch(node)

    def install_h2(self):
        self.install(self.h2)
        self.h2.add(RATINGS, range(100, 600))
        self.h2.add(GAMES, range(500))

    def assert_has_data_of_h2(self, node):
        self.assertEqual((len(node.rows(RATINGS)), len(node.rows(GAMES))), (500, 500))

    def test_a_former_leader_with_the_same_term_gets_the_data(self):
        self.install_h2()
        self.assertIn(WHOLE.format("h2"), self.move(self.h1))
        self.assert_has_data_of_h2(self.h1)
        [kept] = self.h1.service.glob(f"data/standby/replaced/*/{RATINGS}")
        self.assertGreater(kept.stat().st_size, 0)

    def test_so_does_one_with_a_higher_term_while_the_old_daemon_is_down(self):
        self.lead_for_long(self.h1)
        self.install_h2()
        self.h2.has_flag = False
        self.move(self.h1)
        self.assert_has_data_of_h2(self.h1)

    def test_so_does_a_former_standby_with_models_of_a_higher_term(self):
        self.lead_for_long(self.h1)
        self.h1.write(MODEL, archive("old"))
        self.sync(self.h3)
        Job(self.h3.host, MODELS, FolderSource(self, self.h3.host, "h1")).run(float("inf"))
        self.install_h2()
        self.h2.write(MODEL, archive("new"))
        self.move(self.h3)
        self.assert_has_data_of_h2(self.h3)
        self.assertEqual((self.h3.service / MODEL).read_bytes(), archive("new"))

    def test_a_former_leader_can_be_the_standby_and_replace_a_dead_leader(self):
        self.lead_for_long(self.h1)
        self.install_h2()
        self.assertEqual(self.sync(self.h1), [])
        self.h2.answers = False
        self.choose(self.h1)
        self.assertIn("h2 does not answer", self.switch(self.h1))
        self.assertEqual(len(self.h1.rows(RATINGS)), 500)

    def test_an_earlier_copy_can_still_be_restored_if_the_new_leader_has_no_ratings(self):
        self.lead_for_long(self.h1)
        self.sync(self.h3)
        self.standby = self.h3
        self.install(self.h2)
        self.assertIn("0 rows at the leader", self.sync(self.h3)[0])
        self.move(self.h3)
        self.assertEqual(self.h3.rows(RATINGS), [0, 1, 2])

    def test_such_a_copy_holds_the_move_to_a_host_that_is_no_standby(self):
        self.sync(self.h3)
        self.install(self.h2)
        self.h2.add(QUEUE, range(9))
        self.choose(self.h3)
        self.assertRegex(self.prefetch(self.h3), "an earlier copy is in the way; move .*standby")

    def test_a_host_that_was_chosen_but_never_led_gives_nothing(self):
        self.lead_for_long(self.h1)
        self.install_h2()
        self.choose(self.h1)
        self.former = ["h1"]
        self.assertIn(WHOLE.format("h2"), self.move(self.h3))
        self.assert_has_data_of_h2(self.h3)

    def test_a_move_that_would_keep_the_successor_s_own_data_is_held(self):
        self.h1.add(RATINGS, range(3, 5000))
        self.install_h2()
        self.choose(self.h1)
        self.assertRegex(self.prefetch(self.h1), "h1 would keep its own data.* 5000 rows here")
        (self.h1.service / RATINGS).unlink()
        self.assertIsNone(self.prefetch(self.h1))
        self.switch(self.h1)
        self.assert_has_data_of_h2(self.h1)

    def test_a_replaced_leader_that_returns_renumbers_nothing(self):
        stale = self.h1.host.leader()
        self.move(self.h2)
        self.h2.add(RATINGS, range(3, 9))
        self.sync(self.h3)
        self.choose(self.h3)
        self.h1.save(stale)
        self.h1.has_flag, self.h2.answers = True, False
        why = standby_move.prefetch(self.h3.host, self.h3.rules, "h1")
        self.assertIn("nothing would be copied from h1", why)
        self.switch(self.h3)
        self.assertEqual(len(self.h3.rows(RATINGS)), 9)

    def test_a_successor_whose_restore_has_failed_gives_nothing_back(self):
        self.move(self.h2)
        self.h2.add(RATINGS, range(3, 5))
        self.choose(self.h1)
        self.confirm(self.h1)
        self.h1.has_flag = False
        self.move(self.h2)
        self.assertEqual(len(self.h2.rows(RATINGS)), 5)


class Busy(WithRatings):
    def setUp(self):
        super().setUp()
        self.choose(self.h2)

    def install_on_a_mac(self):
        return standby_move.prefetch(self.h2.host, self.h2.rules, None)

    def test_a_leader_that_stays_busy_holds_the_installer(self):
        self.h1.busy_for = 10**6
        self.assertIn("busy", self.install_on_a_mac())

    def test_one_that_is_busy_for_longer_than_a_silent_one_gets_is_awaited(self):
        self.h1.busy_for = 2 * standby_move.ANSWER_SECONDS
        self.assertIsNone(self.install_on_a_mac())
        self.h1.add(RATINGS, [3])
        self.h1.busy_for = 2 * standby_move.ANSWER_SECONDS
        self.assertIn(WHOLE.format("h1"), self.switch(self.h2))
        self.assertEqual(len(self.h2.rows(RATINGS)), 4)

    def test_an_answer_that_is_an_error_holds_it_too(self):
        with mock.patch.object(FolderSource, "list_files", side_effect=CopyError("error", "old")):
            self.assertIn("h1 gives no list of its files: old", self.install_on_a_mac())

    def test_a_restore_without_the_data_says_so(self):
        for fault, why in (({"busy_for": 10**6}, "busy"), ({"answers": False}, "does not answer")):
            self.h2.reinstall()
            self.choose(self.h2)
            vars(self.h1).update(fault)
            self.assertRegex(self.switch(self.h2), f"nothing of h1 was restored: .*{why}")
            self.former = ["h1"]

    def test_a_silent_one_holds_nothing(self):
        self.h1.answers = False
        self.assertIsNone(self.install_on_a_mac())


class OpenDatabases(WithRatings):
    def setUp(self):
        super().setUp()
        self.h2.add(RATINGS, [9])
        self.choose(self.h2)

    def open_by(self, script):
        """Runs a script whose child has the successor's own ratings open."""
        child = f"subprocess.Popen(['cat', '-', '/dev/null'], pass_fds=[os.open({RATINGS!r}, 0)])"
        self.h2.write(
            script, f"import os, subprocess; print({child}.pid, flush=True); input()".encode()
        )
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
        program = subprocess.Popen([sys.executable, script], cwd=self.h2.service, **pipes)
        self.addCleanup(program.communicate)
        self.programs.append(int(program.stdout.readline()))

    def test_a_program_on_the_successor_holds_the_move_and_is_named(self):
        self.open_by("scripts/report.py")
        why = f"{RATINGS} is open on h2; end process {self.programs[0]} (cat)"
        self.assertEqual(self.prefetch(self.h2), why)

    def test_its_daemon_and_its_services_hold_nothing(self):
        self.open_by("scripts/p2p_orchestrator.py")
        self.open_by("opt/service-runner.py")
        self.assertIsNone(self.prefetch(self.h2))

    def test_nothing_holds_a_move_from_a_leader_whose_daemon_is_down(self):
        self.open_by("scripts/report.py")
        self.h1.has_flag = False
        self.assertIsNone(self.prefetch(self.h2))

    def test_a_folder_in_the_place_of_a_file_holds_it(self):
        self.h1.write(MODEL, archive("model"))
        os.makedirs(self.h2.service / MODEL)
        self.assertIn(f"{MODEL} is a folder here", self.prefetch(self.h2))


class RoomForTheLastCopy(WithRatings):
    def fetch(self, percent, *sizes):
        paths = [f"data/games/canonical_{number}.db" for number in range(len(sizes))]
        for path, size in zip(paths, sizes):
            self.h1.add(path, [path], size * PERCENT)
        self.h2.fill(percent)
        self.choose(self.h2)
        return paths, self.prefetch(self.h2)

    def test_games_that_fit_only_once_below_the_cap_arrive_whole(self):
        paths, why = self.fetch(60, 8, 8, 8)
        self.assertIsNone(why)
        for path in paths:
            self.h1.add(path, [1], 8000)
        self.assertEqual(self.switch(self.h2), WHOLE.format("h1"))
        self.assertEqual([self.h2.rows(path) for path in paths], [[path, 1] for path in paths])
        self.assertLessEqual(self.h2.used(), 86 * PERCENT)

    def test_so_does_a_training_file_whose_previous_version_then_goes(self):
        self.h1.write(SAMPLES, archive("x" * 8 * PERCENT))
        self.assertIsNone(self.fetch(75)[1])
        self.h1.write(SAMPLES, archive("y" * 8 * PERCENT))
        self.switch(self.h2)
        self.assertEqual((self.h2.service / SAMPLES).read_bytes(), archive("y" * 8 * PERCENT))
        self.assertLessEqual(self.h2.used(), 85 * PERCENT)

    def test_games_that_fit_only_once_on_the_disk_hold_the_move(self):
        self.assertRegex(self.fetch(60, 20)[1], "the last copy needs 2.0 MiB .* free some space")

    def test_games_that_grow_past_the_cap_are_named(self):
        [path], _ = self.fetch(76, 8)
        self.h1.add(path, [1], 3 * PERCENT)
        self.assertRegex(self.switch(self.h2), f"incomplete: .*{path}: 1.1 MiB more")
        self.assertEqual(self.h2.rows(path), [path])
