"""A move of a live leader without a standby, and the room that a standby gives to games."""

from unittest import mock

from test_manifest import MODEL, SAMPLES, STANDBY, archive
from test_space import GAMES, GAMES_RULE, PERCENT, OnSmallDisk
from test_standby import ELO, make_database

from copies import standby_move
from copies.copy_rules import CopyError, SourceBusy
from copies.games_job import GamesJob
from copies.standby_manifest import Manifest
from copies.standby_trash import Trash
from forwarder.leader import tenure
from forwarder.leader.tenure import Tenure
from services import runner

WITH_GAMES = STANDBY._replace(games=GAMES_RULE)
NO_STANDBY = WITH_GAMES._replace(host=None, former=["l"])
LEADS, STOPPED = Tenure(1, True, False), Tenure(1, False, True)


class WithGames(OnSmallDisk):
    def write(self, path, percent):
        self.leader.write(path, archive("x" * int(percent * PERCENT)))


class Move(WithGames):
    def setUp(self):
        super().setUp()
        self.put("copies.json", {"rules": [], "standby": {"host": None}})
        self.write(GAMES, 8)
        pause = mock.patch("time.sleep")
        pause.start()
        self.addCleanup(pause.stop)

    def answering(self, *tenures):
        """Makes the old leader answer each question with the next tenure, or not at all."""
        answers = [one and standby_move.OldLeader(self.leader, one) for one in tenures]
        return mock.patch.object(standby_move, "latest_leader", side_effect=answers)

    def prefetch(self, *tenures, old="l"):
        with self.answering(*tenures):
            return standby_move.prefetch(self.host, NO_STANDBY, old)

    def take_over(self, answer):
        with self.answering(answer):
            standby_move.take_over(self.host, NO_STANDBY, 2)
        self.assertEqual(tenure.led(str(self.state)), 2)
        return self.host.read("state/copies/restore.json")

    def test_games_that_do_not_fit_hold_it_until_there_is_room(self):
        self.fill(80)
        self.assertRegex(self.prefetch(LEADS, LEADS), f"^{GAMES}: .* past the cap")
        self.assertFalse((self.service / ELO).exists())
        self.fill(70)
        self.assertIsNone(self.prefetch(LEADS))
        self.assertEqual(self.take_over(STOPPED)["outcome"], "last")
        self.assertEqual(self.own(GAMES), (self.leader.folder / GAMES).read_bytes())

    def test_a_model_that_does_not_fit_holds_it_too(self):
        self.fill(86)
        self.assertRegex(self.prefetch(LEADS, LEADS), rf"^{MODEL}: .*\(and 1 more\)$")

    def test_nothing_holds_it_once_the_old_leader_has_stopped(self):
        self.fill(80)
        self.assertIsNone(self.prefetch(LEADS, STOPPED))
        report = self.take_over(STOPPED)
        self.assertEqual((report["outcome"], report["older"]), ("earlier", [GAMES]))
        self.assertEqual(self.rows(self.service / ELO), 5)

    def test_the_new_leader_starts_although_no_file_arrives_from_a_stopped_one(self):
        with mock.patch.object(self.leader, "fetch", side_effect=CopyError("unreachable", "cut")):
            self.assertNotEqual(self.take_over(STOPPED)["outcome"], "last")

    def test_silence_holds_it_only_if_the_caller_has_seen_the_leader(self):
        self.assertIsNone(self.prefetch(LEADS))
        self.assertIn("l does not answer", self.prefetch(None))
        self.assertIsNone(self.prefetch(None, old=None))

    def test_an_interrupted_move_restores_what_was_fetched_if_the_old_leader_dies(self):
        self.prefetch(LEADS)
        self.assertEqual(self.take_over(None)["outcome"], "earlier")
        self.assertTrue((self.service / GAMES).exists())

    def test_a_dead_leader_leaves_this_host_its_own_data(self):
        make_database(self.service / ELO, 3)
        self.assertNotIn("outcome", self.take_over(None))
        self.assertEqual(self.rows(self.service / ELO), 3)

    def test_a_leader_that_has_lost_its_data_holds_nothing(self):
        listing = self.leader.list_files(STANDBY.rule)._replace(loss="gone", tenure=Tenure(1))
        with mock.patch.object(self.leader, "list_files", return_value=listing):
            self.assertIsNone(self.prefetch(LEADS, LEADS))

    def test_the_leader_s_services_wait_for_the_data_but_for_no_other_node(self):
        program = {"leader": ["s", str(self.root / "nodes.json"), str(self.state)]}
        self.assertEqual(runner.why_not_yet(program), "the leader's data is not restored yet")
        self.take_over(None)
        self.assertIsNone(runner.why_not_yet(program))


class Room(WithGames):
    def setUp(self):
        super().setUp()
        self.fill(70)
        self.games = GamesJob(self.host, GAMES_RULE, self.leader)

    def sync(self):
        """Makes a pass for the data and one for the games, and returns the files of the copy."""
        self.confirm(WITH_GAMES)
        self.games.run(float("inf"))
        self.assertLessEqual(self.percent(), 85)
        return set(Manifest(self.store).files) - {ELO, MODEL}

    def test_games_wait_for_the_first_copy_of_the_other_files(self):
        self.write(GAMES, 1)
        self.publish(5)
        self.store.update({"confirmed": None})
        self.assertRaises(SourceBusy, self.games.run, float("inf"))

    def test_games_leave_room_for_the_next_version_of_another_file(self):
        self.write(SAMPLES, 4)
        self.write(GAMES, 8)
        self.assertEqual(self.sync(), {SAMPLES})
        self.assertIn("the other files need the room", Manifest(self.store).missing[GAMES])
        self.write(GAMES, 6)
        self.assertEqual(self.sync(), {SAMPLES, GAMES})

    def test_games_give_way_to_a_new_file_and_return_when_there_is_room(self):
        self.write(GAMES, 12)
        self.assertEqual(self.sync(), {GAMES})
        self.write(SAMPLES, 5)
        self.assertEqual(self.sync(), {SAMPLES})
        self.assertEqual((Manifest(self.store).deleted, Trash(self.store).files), ([], []))
        self.fill(60)
        self.assertEqual(self.sync(), {SAMPLES, GAMES})

    def test_games_stay_if_the_file_would_not_fit_anyway(self):
        self.write(GAMES, 12)
        self.sync()
        self.write(SAMPLES, 20)
        self.assertEqual(self.sync(), {GAMES})
        self.assertEqual(self.leader.fetched.count(GAMES), 1)

    def test_the_last_copy_of_games_never_gives_way(self):
        self.write(GAMES, 12)
        self.sync()
        (self.leader.folder / GAMES).unlink()
        self.write(SAMPLES, 5)
        self.assertEqual(self.sync(), set())
        self.assertEqual([one.path for one in Trash(self.store).files], [GAMES])

    def test_games_stay_if_the_leader_may_have_deleted_rows_in_place(self):
        self.write(GAMES, 12)
        self.sync()
        self.leader.write(GAMES, archive("y" * 12 * PERCENT))
        self.write(SAMPLES, 5)
        self.assertEqual(self.sync(), {GAMES})
        self.write(GAMES, 12.1)
        self.assertEqual(self.sync(), {SAMPLES})
