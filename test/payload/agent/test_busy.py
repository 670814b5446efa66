"""Claimed jobs, the jobs that a stop ends, and the switch that a worker makes by itself."""

import asyncio
import json
import os
import subprocess
import sys
import tempfile
from unittest import mock

import private
from test_running_jobs import DAEMON, TRAINING, Host

# isort: split
from agent import state
from agent.git import next_source
from agent.jobs import claims, drain, ended_jobs, running_jobs
from agent.jobs import pending_record as record
from agent.journal import Run
from agent.network import forwarder_status
from agent.paths import NEXT_SOURCE, NEXT_VENV, VENV_RECORD
from agent.pending import switch
from agent.release import prepared, release, versions
from agent.switch import switch_undo
from agent.system import files
from forwarder.jobs import pending_switch

UPLOAD = (40, 10, ["aws", "s3", "cp"])
SPEC = {"node": "w1", "digest": "next", "release": {"secrets": {"/secret": "1"}}}


def claim(name, kind="evaluation", at=9_000, is_awaited=True):
    """Every process of `Host` has started at 9,000, and its clock begins at 10,000."""
    times = {"claimedAt": at, "beganAt": at}
    return {"key": name, "workId": name, "kind": kind, "isAwaited": is_awaited, **times}


@private.needs_root
class Worker(Host):
    def setUp(self):
        super().setUp()
        self.table, self.claims = [DAEMON], []
        self.patch(claims, "are_tracked", lambda: True)
        self.patch(forwarder_status, "summary", lambda: {"claims": self.claims})
        for module in (drain, record, switch):
            self.patch(module, "time", running_jobs.time)
        os.makedirs(drain.FOLDER, exist_ok=True)
        for path in (drain.FOLDER, record.FILE, ended_jobs.FILE, NEXT_SOURCE, NEXT_VENV):
            self.addCleanup(files.remove_tree, path)

    def patch(self, *args):
        patch = mock.patch.object(*args)
        patch.start()
        self.addCleanup(patch.stop)


class ClaimedJobs(Worker):
    def test_an_evaluation_is_reported_but_defers_nothing_if_jobs_are_not_tracked(self):
        self.patch(claims, "are_tracked", lambda: False)
        self.claims = [claim("e")]
        self.assertEqual([job["program"] for job in running_jobs.with_evaluation()], ["e"])
        self.assertTrue(self.may_restart(keepsClaims=True))

    def test_an_evaluation_defers_only_on_request_and_leaves_the_host_drained(self):
        self.claims = [claim("e")]
        self.assertEqual([job["kind"] for job in running_jobs.with_evaluation()], ["evaluation"])
        self.assertFalse(self.may_restart(keepsClaims=True))
        self.assertTrue(drain.has_lease())
        self.assertTrue(self.may_restart())
        self.assertTrue(self.may_restart(keepsClaims=True, endJobs=True))

    def test_an_open_claim_alone_defers_nothing(self):
        for one in (claim("e", is_awaited=False), claim("e", at=8_990), claim("t", "training")):
            self.claims = [one]
            self.assertTrue(self.may_restart(keepsClaims=True), one)

    def test_a_training_defers_while_it_fetches_or_uploads(self):
        self.claims = [claim("t", "training", at=9_990)]
        self.assertFalse(self.may_restart(keepsClaims=True))
        self.claims, self.table = [claim("t", "training")], [DAEMON, UPLOAD]
        self.assertFalse(self.may_restart(keepsClaims=True))

    def stop(self, *survivors):
        with ended_jobs.returned():
            self.table = list(survivors)
        return json.loads(files.text_of(ended_jobs.FILE) or "[]")

    def test_a_stop_ends_only_the_job_that_ran(self):
        self.claims = [claim("abandoned", is_awaited=False), claim("runs"), claim("not begun")]
        self.assertEqual([one["workId"] for one in ended_jobs.left_claims()], ["abandoned"])
        self.assertEqual(self.stop(), ["runs"])
        self.assertEqual(len(ended_jobs.left_claims()), 3)

    def test_nothing_is_returned_while_the_daemon_lives(self):
        self.claims = [claim("e")]
        self.assertEqual(self.stop(DAEMON), [])

    def test_an_ended_training_is_named_but_not_returned(self):
        self.claims, self.table = [claim("t", "training", at=9_990)], [DAEMON, TRAINING]
        self.assertEqual(self.stop(), [])
        self.assertEqual(ended_jobs.left_claims(), [{"workId": "t", "kind": "training"}])


class RejectedCanary(Worker):
    def test_names_the_training_that_going_back_ends(self):
        self.claims, self.table = [claim("t", "training", at=9_990)], [DAEMON, TRAINING]
        self.patch(switch_undo, "undo", lambda *_: False)
        self.patch(switch_undo.team_control, "remove_others")
        run, version = Run("activate", "w1"), {"digest": "d", "commit": None, "venv": None}
        attempt = {"action": "up", "target": version, "fallback": version, "restarts": True}
        switch_undo.roll_back(run, attempt, {}, None)
        self.assertEqual(run.more["endedTraining"], "app.training.train")


class Armed(Worker):
    def setUp(self):
        super().setUp()
        self.current = "old"
        self.leader = {"node": "hub", "daemon": "up", "release": {"commit": "new"}}
        self.patch(release, "current", lambda: self.current)
        self.patch(switch, "ping_leader", lambda: self.leader)
        self.patch(switch.machine, "is_copy", lambda node: False)
        self.addCleanup(state.save, state.load())
        state.update(secrets={"/secret": {}})
        os.makedirs(NEXT_SOURCE, exist_ok=True)
        next_source.mark_ready("new")
        prepared.record("code")
        self.assertIsNone(self.send("arm"))

    def send(self, action, **more):
        request = {"spec": SPEC, "commit": "new", "needsCommit": True, "code": "code"}
        request.update(leader="hub", release="old", runSeconds=100, seconds=7200, action=action)
        request.update(isLeaderDone=True)
        run = Run("pending", "w1")
        switch.perform(run, {**request, **more})
        return run.error

    def switch_within(self, seconds):
        """Looks every ten seconds, like the forwarder, and returns the run that has begun."""
        for _ in range(seconds // 10):
            self.clock += 10
            run = Run("switch", "")
            if switch.begin(run):
                return run
        return None

    def assert_waits(self, seconds, expected, is_drained):
        self.assertIsNone(self.switch_within(seconds))
        self.assertEqual((record.fact()["state"], drain.has_lease()), (expected, is_drained))


class PendingSwitch(Armed):
    def test_waits_for_the_job_its_upload_and_its_report(self):
        self.table, self.claims = [DAEMON, TRAINING], [claim("t", "training")]
        self.assert_waits(3000, "job", True)
        self.assertTrue(drain.awaits_switch())
        self.table = [DAEMON, UPLOAD]
        self.assert_waits(600, "job", True)
        self.table = [DAEMON]
        self.assert_waits(60, "report", True)
        self.claims = []
        run = self.switch_within(10)
        self.assertEqual((run.phase, run.node), ("activate", "w1"))
        switch.settle(run, True)
        self.assertEqual((record.fact(), os.listdir(drain.FOLDER)), (None, []))

    def test_switches_although_the_training_is_never_reported(self):
        self.claims = [claim("t", "training")]
        self.assertTrue(self.switch_within(120))

    def test_endless_transfers_do_not_keep_it_for_ever(self):
        self.table = [DAEMON, UPLOAD]
        self.assert_waits(600, "report", True)
        self.assertTrue(self.switch_within(60))

    def test_works_on_while_the_leader_vetoes(self):
        wanted = self.leader
        for other in (
            {"release": {"commit": "new", "rollbackAgeSeconds": 50}},
            {"release": {"commit": "new", "switchAgeSeconds": 50}},
            {"release": None},
            {"node": "standby"},
        ):
            self.leader = {**wanted, **other}
            self.assert_waits(100, "leader-differs", False)
        self.leader = {**wanted, "release": {"commit": "new", "rollbackAgeSeconds": 5000}}
        self.assert_waits(10, "report", True)
        self.assertTrue(self.switch_within(10))

    def test_follows_a_leader_that_is_installed_after_the_run(self):
        self.send("arm", isLeaderDone=False)
        self.leader["release"]["switchAgeSeconds"] = 1
        self.assertTrue(self.switch_within(20))

    def test_does_not_wait_for_the_leaders_code(self):
        self.leader["release"] = {"commit": "old"}
        self.assertTrue(self.switch_within(20))

    def test_switches_after_ten_minutes_without_an_answer(self):
        self.leader = {**self.leader, "daemon": "connection refused"}
        self.assert_waits(200, "leader-silent", True)
        self.leader = None
        self.assert_waits(390, "leader-silent", True)
        self.assertTrue(self.switch_within(40))

    def test_counts_the_silence_during_its_job(self):
        self.table, self.leader = [DAEMON, TRAINING], None
        self.assert_waits(700, "job", True)
        self.table = [DAEMON]
        self.assertTrue(self.switch_within(20))

    def test_a_veto_outlasts_the_leaders_silence(self):
        self.leader["release"]["rollbackAgeSeconds"] = 1
        self.assert_waits(10, "leader-differs", False)
        self.leader = None
        self.assert_waits(2000, "leader-differs", False)

    def test_stays_drained_for_ten_minutes_while_the_leader_is_in_doubt(self):
        self.leader["release"]["isInDoubt"] = True
        self.assert_waits(300, "leader-silent", True)
        self.leader = None
        self.assert_waits(400, "leader-silent", False)
        self.leader = {"node": "hub", "daemon": "up", "release": {}}
        self.assertTrue(self.switch_within(20))

    def test_a_cancelled_switch_leaves_nothing_in_the_way_of_new_settings(self):
        self.send("cancel")
        self.assertIsNone(self.send("arm", commit="old", needsCommit=False, code="old code"))
        self.assertTrue(self.switch_within(20))

    def test_leaves_a_stopped_or_drained_daemon_alone(self):
        self.table = []
        self.assert_waits(100, "out-of-service", True)
        self.table = [DAEMON]
        files.write(drain.OPERATOR_FILE, b"{}")
        self.assert_waits(100, "out-of-service", True)
        self.send("cancel")
        self.assertEqual(os.listdir(drain.FOLDER), ["operator.json"])

    def test_expires_with_its_drain(self):
        self.claims = [claim("e")]
        self.assert_waits(7190, "job", True)
        self.claims = []
        self.assert_waits(100, "expired", False)
        self.claims = [claim("e")]
        self.assertFalse(self.may_restart(keepsClaims=True) or drain.has_lease())

    def test_a_drain_ends_if_nothing_renews_it(self):
        self.send("cancel")
        self.send("hold")
        self.assertTrue(drain.has_lease())
        self.assertIsNone(self.switch_within(1200))
        self.assertFalse(drain.has_lease())

    def test_takes_no_venv_that_a_later_run_has_built(self):
        os.makedirs(NEXT_VENV)
        files.write(NEXT_VENV + VENV_RECORD, b"{}")
        self.assert_waits(100, "outdated", False)
        self.assertIn("other code has been prepared", self.send("arm"))

    def test_is_dropped_when_its_secret_was_withdrawn(self):
        state.update(secrets={})
        self.assert_waits(100, "outdated", False)

    def test_does_not_undo_another_switch(self):
        self.current = "older"
        self.assertIsNone(self.switch_within(100))
        self.assertIn("its release has changed", self.send("arm"))

    def test_is_not_repeated_after_a_failure(self):
        run = self.switch_within(20)
        run.error, run.outcome = "service health: crash loop", "rolled-back"
        switch.settle(run, True)
        self.assert_waits(100, "failed", False)
        self.assertIn("crash loop", self.send("arm"))

    def test_is_not_repeated_after_an_interruption(self):
        self.assertTrue(self.switch_within(20))
        self.assert_waits(100, "failed", False)

    def test_waits_again_if_a_job_has_begun_at_the_last_moment(self):
        run = self.switch_within(20)
        run.outcome = "deferred"
        switch.settle(run, True)
        self.assertTrue(self.switch_within(20))

    def test_a_damaged_record_starts_nothing(self):
        files.write(record.FILE, b'{"spec": ')
        self.assertIsNone(self.switch_within(1200))
        self.assertFalse(drain.has_lease() or os.path.exists(record.MARKER))


def deploy(day, to=None):
    action = "rollback" if to else "up"
    return {"id": f"day {day}", "action": action, "revision": 0, "to": {"id": f"day {to or day}"}}


class WantedRelease(Armed):
    """The switch belongs to the deploy of day 2."""

    def setUp(self):
        super().setUp()
        self.arm()

    def arm(self, **more):
        self.assertIsNone(self.send("arm", **{"spec": {**SPEC, "deploy": deploy(2)}, **more}))

    def arm_way_back(self, returns_to="older"):
        self.patch(versions, "fact", lambda: {"previous": {"digest": "older"}})
        self.arm(spec={"node": "w1", "deploy": deploy(3, to=1)}, returnsTo=returns_to)

    def test_records_its_deploy(self):
        self.assertEqual(state.load()["deploys"], [deploy(2)])

    def test_rollbacks_of_trials_do_not_push_out_the_last_deploy(self):
        trials = [{**deploy(3), "id": f"day 3.{one:02}", "ofWorkers": True} for one in range(12)]
        for trial in trials:
            self.send("record", deploy=trial)
        self.assertEqual(state.load()["deploys"], [deploy(2), *trials[-9:]])

    def test_a_veto_that_0_11_0_has_noted_outlasts_a_silent_leader(self):
        stored = {**record.load(), "state": "leader-differs"}
        del stored["veto"]
        files.write(record.FILE, json.dumps(stored).encode())
        self.patch(switch, "ping_leader", lambda: None)
        self.assert_waits(700, "leader-differs", False)

    def test_a_record_changes_nothing_else(self):
        self.send("record", deploy=deploy(5, to=1))
        self.assertEqual(state.load()["deploys"], [deploy(2), deploy(5, to=1)])
        self.assertTrue(drain.has_lease() and self.switch_within(20))

    def test_is_not_vetoed_by_a_trial_on_the_leader_before_its_run(self):
        self.arm(spec={**SPEC, "deploy": deploy(2), "runStart": "day 4"}, isLeaderDone=False)
        self.leader["release"]["deploy"] = "day 3"
        self.assertTrue(self.switch_within(20))

    def test_follows_a_leader_that_has_moved_on_within_the_deploy(self):
        self.clock += 100
        self.leader["release"] = {"commit": "readme", "deploy": "day 2", "switchAgeSeconds": 1}
        self.assertTrue(self.switch_within(20))

    def test_follows_a_leader_that_was_rolled_back_to_the_deploy(self):
        self.leader["release"].update(deploy="day 2", rollbackAgeSeconds=30, switchAgeSeconds=1)
        self.assertTrue(self.switch_within(20))

    def test_does_not_follow_a_leader_whose_rollback_is_deferred(self):
        self.leader["release"].update(deploy="day 2", rollbackAgeSeconds=1, switchAgeSeconds=30)
        self.assert_waits(100, "leader-differs", False)

    def test_learns_of_later_settings_from_a_leader_that_was_installed_late(self):
        self.arm(isLeaderDone=False)
        self.leader["release"]["deploy"] = "day 3"
        self.assert_waits(100, "leader-differs", False)
        self.arm(isLeaderDone=False, hasOwnLeader=False)
        self.assertTrue(self.switch_within(20))

    def test_a_switch_of_0_11_0_that_waits_for_the_mac_happens(self):
        stored = json.loads(files.text_of(record.FILE))
        for key in ("veto", "vetoedAt", "silentSince"):
            del stored[key]
        stored.update(sameAs=[], leaderSeconds=3600, idleAt=1, state="leader-differs")
        files.write(record.FILE, json.dumps(stored).encode())
        self.leader["release"] = {"commit": "old", "deploy": "day 1"}
        self.assertEqual(self.switch_within(20).phase, "activate")

    def test_a_switch_of_an_older_agent_still_happens(self):
        stored = json.loads(files.text_of(record.FILE))
        older = {
            key: value for key, value in stored.items() if key not in ("veto", *record.DEFAULTS)
        }
        files.write(record.FILE, json.dumps(older).encode())
        self.leader["release"]["deploy"] = "day 2"
        self.assertEqual(self.switch_within(20).phase, "activate")

    def test_a_rollback_to_its_release_frees_it_from_the_leader(self):
        self.leader["release"] = {"commit": "bad", "rollbackAgeSeconds": 1}
        self.assert_waits(100, "leader-differs", False)
        self.send("release", deploy=deploy(4, to=2))
        self.assertEqual(self.switch_within(20).phase, "activate")

    def test_goes_back_after_its_job_without_the_leader(self):
        self.arm_way_back()
        self.table, self.leader = [DAEMON, TRAINING], None
        self.assert_waits(3000, "job", True)
        self.table = [DAEMON]
        self.assertEqual(self.switch_within(20).phase, "rollback")

    def test_does_not_go_back_after_a_later_deploy_or_to_another_release(self):
        self.arm_way_back()
        self.leader["release"]["deploy"] = "day 4"
        self.assert_waits(100, "leader-differs", False)
        self.arm_way_back("oldest")
        self.assert_waits(100, "outdated", False)

    def test_leaves_withdrawn_code_unless_a_later_deploy_has_that_again(self):
        self.patch(versions, "fact", lambda: {"previous": {"digest": "older"}})
        rollback = {**deploy(3, to=1), "from": {"id": "day 2", "commit": "bad"}}
        self.arm(spec={"node": "w1", "deploy": rollback}, returnsTo="older")
        self.leader["release"].update(deploy="day 4", commit="bad")
        self.assert_waits(100, "leader-differs", False)
        self.leader["release"]["commit"] = "fix"
        self.assertEqual(self.switch_within(200).phase, "rollback")

    def test_claims_nothing_on_withdrawn_code_unless_a_later_deploy_has_that_again(self):
        self.arm(withdrawn={"commit": "bad"})
        for other in (
            {"release": {"commit": "later", "deploy": "day 3"}},
            {"release": {"commit": "bad", "deploy": "day 1", "rollbackAgeSeconds": 1}},
            {"release": None},
            {"node": "standby"},
        ):
            self.leader = {"node": "hub", "daemon": "up", **other}
            self.assert_waits(100, "run-awaited", True)
        self.leader = None
        self.assert_waits(1000, "run-awaited", True)
        again = {"commit": "bad", "deploy": "day 4"}
        self.leader = {"node": "hub", "daemon": "up", "release": again}
        self.assert_waits(100, "leader-differs", False)
        self.leader = None
        self.assert_waits(100, "leader-differs", False)

    def test_waits_for_a_run_on_withdrawn_code_while_the_leader_refuses_claims(self):
        self.arm(withdrawn={"commit": "bad"})
        self.leader["release"]["isInDoubt"] = True
        self.assert_waits(500, "leader-silent", True)
        self.assert_waits(500, "run-awaited", True)

    def test_stays_drained_on_withdrawn_code_if_its_switch_fails(self):
        self.arm(withdrawn={"commit": "bad"})
        run = self.switch_within(20)
        drain.end_for_switch(SPEC)
        run.error, run.outcome = "service health: crash loop", "rolled-back"
        switch.settle(run, True)
        self.assertTrue(drain.has_lease())
        self.assert_waits(3000, "run-awaited", True)
        self.assertIn("crash loop", record.fact()["error"])

    def test_stays_drained_on_withdrawn_code_after_a_rejection_as_the_canary(self):
        self.arm(withdrawn={"commit": "bad"})
        run = Run("activate", "w1")
        drain.end_for_switch(SPEC)
        run.error, run.outcome = "comparison: no claims", "rolled-back"
        switch.settle(run, False)
        self.assertTrue(drain.has_lease())
        self.assert_waits(3000, "run-awaited", True)

    def test_stays_drained_on_withdrawn_code_if_its_staged_commit_is_replaced(self):
        self.arm(withdrawn={"commit": "bad"})
        next_source.mark_ready("newer")
        self.assert_waits(3000, "run-awaited", True)
        self.leader["release"].update(commit="bad", deploy="day 4")
        self.assert_waits(100, "outdated", False)

    def test_without_a_release_to_return_to_it_is_drained_until_it_expires(self):
        self.arm_way_back("")
        self.assert_waits(7190, "run-awaited", True)
        self.assertFalse(drain.awaits_switch())
        self.assert_waits(100, "expired", False)

    def test_a_hold_outlasts_the_switch_and_lapses(self):
        self.send("hold", seconds=180)
        run = Run("switch", "")
        self.clock += 10
        switch.begin(run)
        self.clock += 10
        drain.end_for_switch(switch.begin(run))
        switch.settle(run, True)
        self.assertEqual((record.fact(), drain.has_lease()), (None, True))
        self.clock += 160
        self.assertFalse(drain.has_lease())

    def test_the_end_of_a_hold_leaves_only_the_drain_of_the_switch(self):
        self.table = [DAEMON, TRAINING]
        for leader_deploy, is_drained in (("day 2", True), ("day 3", False)):
            self.leader["release"] = {"deploy": leader_deploy}
            self.send("hold")
            self.send("release")
            self.assertEqual(drain.has_lease(), is_drained)

    def test_a_run_that_switches_the_host_ends_the_hold(self):
        self.send("hold")
        drain.end_for_switch(SPEC)
        self.assertFalse(drain.has_lease())


class WithoutSystemPython(Worker):
    """The image's Python has a name of its own here, because this machine's system has python3."""

    def setUp(self):
        super().setUp()
        self.base = tempfile.mkdtemp(dir=private.ROOT)
        self.agent, self.python = f"{self.base}/agent/{'a' * 16}", f"{self.base}/conda/its-python"
        for path, text in {
            self.python: f"#!/bin/sh\nprintf $1 > {self.base}/phase",
            f"{self.agent}/start.sh": "its-python $1",
            f"{self.base}/paths/drain/pending": "",
        }.items():
            os.makedirs(os.path.dirname(path))
            files.write(path, text.encode(), 0o755)

    def test_the_forwarder_starts_the_agent(self):
        os.symlink(self.python, f"{self.base}/venv-python")
        self.patch(sys, "executable", f"{self.base}/venv-python")
        asyncio.run(pending_switch.PendingSwitch(mock.MagicMock(), f"{self.base}/paths").look())
        self.assertEqual(files.text_of(f"{self.base}/phase"), "pending")

    def test_the_agent_starts_the_switch(self):
        self.patch(switch, "sys", mock.Mock(executable=self.python, argv=[self.agent]))
        self.patch(switch, "subprocess", mock.Mock(Popen=subprocess.call, DEVNULL=None))
        self.patch(switch, "due", dict)
        self.patch(switch.inspection, "init", lambda: "none")
        switch.look()
        self.assertEqual(files.text_of(f"{self.base}/phase"), "switch")
