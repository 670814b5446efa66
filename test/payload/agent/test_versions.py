import json
import os
import unittest

import private

# isort: split
from agent import paths, state
from agent.journal import Failed, Run
from agent.phases import rollback
from agent.release import history, leadership, release, versions
from agent.system import files


def stored(leader, setting="old", runner=None):
    environment = {leadership.FLAG: str(leader == "a").lower(), "SETTING": setting}
    if leader:
        environment[leadership.LEADER] = leader
    own_files = [{"path": paths.BASE + "/service-runner.py", "text": runner}] if runner else []
    content = {"launch": {"argv": ["daemon"], "environment": environment}, "files": own_files}
    release.store(files.digest_of(content), content)
    return files.digest_of(content)


class RecordsOfAnEarlierAgent(unittest.TestCase):
    """It took a move for a release."""

    def record(self, before, now):
        previous = {"digest": before, "commit": None, "venv": None, "at": "", "replacedBy": now}
        state.update(good=now, previous=previous)
        release.switch(now)

    @private.needs_root
    def test_a_move_alone_leaves_nothing_to_roll_back(self):
        self.record(stored("a"), stored("b"))
        self.assertIsNone(versions.fact()["previous"])
        with self.assertRaisesRegex(Failed, "differs only in who leads"):
            versions.must_have_previous()

    @private.needs_root
    def test_a_move_with_a_release_rolls_back_the_release_alone(self):
        self.record(stored("a"), stored("b", "new"))
        self.assertEqual(versions.fact()["previous"]["digest"], stored("b"))


class Upgrades(unittest.TestCase):
    @private.needs_root
    def test_a_new_runner_restarts_nothing_and_keeps_the_way_back(self):
        first, second = stored("a", "old", "0.8.0"), stored("a", "new", "0.8.0")
        upgraded = stored("a", "new", "0.9.0")
        state.update(good=first)
        for pair in ((first, second), (second, upgraded)):
            fallback, target = ({"digest": one, "commit": None, "venv": None} for one in pair)
            versions.confirm({"id": "1", "action": "up", "fallback": fallback, "target": target})
        self.assertTrue(release.starts_alike(upgraded, second))
        self.assertEqual((state.load()["good"], versions.previous()["digest"]), (upgraded, first))


class Moves(unittest.TestCase):
    @private.needs_root
    def test_losing_the_leaders_name_needs_no_restart_but_getting_it_does(self):
        self.assertTrue(release.starts_alike(stored(None), stored("b")))
        self.assertFalse(release.starts_alike(stored("b"), stored(None)))
        self.assertFalse(release.starts_alike(stored("c"), stored("b")))

    def test_many_do_not_push_the_release_out_of_the_history(self):
        state.update()
        files.remove_tree(history.FILE)
        for number in range(20):
            target = {"digest": f"d{number}", "commit": None}
            switch = {"target": target, "action": "up", "operator": None, "run": None}
            history.add(dict(switch, leadershipOnly=number > 0), "ok")
        digests = [entry["digest"] for entry in history.fact()]
        self.assertEqual(digests, ["d19", "d18", "d17", "d16", "d0"])

    def test_nor_do_many_commits_outside_the_daemon_or_failed_attempts(self):
        state.update()
        for more, outcome in (({"sameAs": "c"}, "ok"), ({}, "failed")):
            files.remove_tree(history.FILE)
            for number in range(20):
                target = {"digest": f"d{number}", "commit": None}
                switch = {"target": target, "action": "up", "operator": None, "run": None}
                if number < 2:
                    history.add(switch, "ok")
                else:
                    history.add({**switch, **more}, outcome)
            digests = [entry["digest"] for entry in history.fact()]
            self.assertEqual(digests, [f"d{number}" for number in (*range(19, 10, -1), 1)])


class SwitchUnderWay(unittest.TestCase):
    def setUp(self):
        self.target = {"digest": "new", "commit": "2" * 40, "venv": None}
        fallback = {"digest": "old", "commit": "1" * 40, "venv": None}
        self.switch = {"action": "up", "target": self.target, "fallback": fallback}

    def fact_with(self, **more):
        files.make_dirs(paths.SWITCH)
        self.addCleanup(files.remove_tree, paths.SWITCH)
        files.write(paths.SWITCH_JOURNAL, json.dumps({**self.switch, **more}).encode())
        return versions.fact()["switching"]

    @private.needs_root
    def test_it_is_reported_only_while_an_agent_is_at_work(self):
        deploy = {"id": "2027-01-01T00:00:00.000Z"}
        lock = state.lock()
        self.assertEqual(
            self.fact_with(deploy=deploy),
            {"digest": "new", "commit": "2" * 40, "otherPackages": False, "deploy": deploy},
        )
        for no_release in ({"action": "rollback"}, {"leadershipOnly": True}, {"sameAs": "1"}):
            self.assertIsNone(self.fact_with(**no_release))
        os.close(lock)
        self.assertIsNone(self.fact_with(deploy=deploy))

    @private.needs_root
    def test_a_rollback_that_was_planned_before_it_changes_nothing(self):
        state.update(good="new")
        run = Run("rollback", "a")
        rollback.rollback(run, {"leaves": "old"})
        self.assertEqual((run.outcome, run.steps), ("blocked", []))
