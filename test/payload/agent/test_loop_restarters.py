"""What restarts the team's own loop, and what a switch of releases does about it."""

import plistlib
import shutil
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import private

# isort: split
from agent.journal import Failed
from agent.switch import team_control
from agent.system import shell
from agent.takeover import old_jobs, old_loops

SENTINEL, WATCHDOG = "com.ringrift.sentinel", "com.ringrift.master-loop-watchdog"
WATCH = ["python3", "/a/scripts/master_loop_watchdog.py"]
LOOP = ["python3", "scripts/master_loop.py"]


class OnMac(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(dir=private.ROOT))
        self.addCleanup(shutil.rmtree, self.folder)
        self.loaded, self.overrides, self.processes = {}, {}, {}
        self.patch(old_jobs, DAEMONS=str(self.folder), homes_of=lambda _: [])
        self.patch(old_loops, IS_MAC=True, STARTERS={"launchd": [f"{self.folder}/*.plist"]})
        self.patch(old_loops.old_programs, readings=list)
        self.patch(old_loops.ports, unit_of=lambda _: None)
        self.patch(old_loops.running_jobs, is_in_container=lambda _: False)
        self.patch(
            old_loops.inspection,
            processes=self.processes.items,
            is_team_process=lambda _: False,
            stat_of=lambda pid: (pid - 1, 5),
            environ_of=lambda _: [],
        )
        self.patch(shell, run=self.launchctl)

    def patch(self, module, **values):
        patcher = mock.patch.multiple(module, **values)
        patcher.start()
        self.addCleanup(patcher.stop)

    def launchctl(self, argv, **_):
        if argv[1] == "print-disabled":
            return 0, "".join(f'\t"{key}" => {word}\n' for key, word in self.overrides.items())
        pid = self.loaded.get(argv[2].partition("/")[2])
        return (0, f"\tpid = {pid}\n") if pid else (113, "")

    def job(self, label, argv, fmt=plistlib.FMT_XML, **more):
        job = {"Label": label, "ProgramArguments": argv, **more}
        (self.folder / f"{label}.plist").write_bytes(plistlib.dumps(job, fmt=fmt))

    def commands(self):
        return [command for one in old_loops.find() for command in one["stop"]]


class Restarters(OnMac):
    def test_the_sentinel_is_ended_first_and_the_loop_last(self):
        self.job(WATCHDOG, WATCH, Comment="Restarts master_loop.py")
        self.job("z.guard", ["/usr/local/bin/ringrift_sentinel"], plistlib.FMT_BINARY)
        self.loaded.update({WATCHDOG: 11, "z.guard": 10})
        self.processes.update({12: LOOP, 13: LOOP, 11: WATCH, 10: ["ringrift_sentinel"]})
        jobs = [
            f"sudo launchctl {verb} system/{label}"
            for label in ("z.guard", WATCHDOG)
            for verb in ("disable", "bootout")
        ]
        self.assertEqual(self.commands(), [*jobs, "sudo kill 12"])

    def test_a_job_is_ignored_only_if_it_is_disabled_and_unloaded(self):
        for in_file, word, pid, verbs in (
            (False, None, None, ["disable"]),
            (False, "disabled", 7, ["bootout"]),
            (False, "disabled", None, []),
            (False, "true", None, []),
            (True, None, None, []),
            (True, "enabled", None, ["disable"]),
        ):
            with self.subTest(in_file=in_file, word=word, pid=pid):
                self.job("a.loop", LOOP, Disabled=in_file)
                self.overrides, self.loaded = {"a.loop": word} if word else {}, {"a.loop": pid}
                self.assertEqual([one.split()[2] for one in self.commands()], verbs)

    def test_a_live_process_counts_and_so_does_a_loaded_job_without_a_file(self):
        self.job(WATCHDOG, WATCH)
        self.overrides[WATCHDOG], self.loaded[SENTINEL] = "disabled", 3
        self.processes.update({20: WATCH, 30: ["vim", WATCH[1]], 40: [*WATCH, "--status"]})
        ending = [f"sudo launchctl bootout system/{SENTINEL}", "sudo kill 20"]
        self.assertEqual(self.commands(), ending)


class Switch(OnMac):
    def setUp(self):
        super().setUp()
        self.spec = {"name": "team-loop", "program": {"argv": LOOP}, "readySeconds": 0}
        self.patch(team_control, specs_of=lambda _: [self.spec], condition_of=lambda _: "running")
        self.patch(team_control.release, current=lambda: "leader", load=lambda digest: digest)
        self.patch(team_control.leadership, leads=lambda content: content == "leader")
        self.patch(team_control.support, started=lambda _: "a digest")
        self.job(WATCHDOG, WATCH)

    def test_only_a_deploy_that_would_stop_our_loop_is_refused(self):
        def outcome(action="up", head="abc", digest="leader"):
            run, target = SimpleNamespace(outcome=None), {"digest": digest, "venv": None}
            team_control.may_stop_loop(run, {"action": action, "head": head, "target": target})
            return run.outcome

        found = [outcome(), outcome("rollback"), outcome(head=None), outcome(digest="follower")]
        self.assertEqual(found, ["blocked", None, None, None])

    def test_a_rollback_starts_our_loop_again_unless_another_runs(self):
        self.assertRaisesRegex(Failed, WATCHDOG, team_control.refuse_second_loop, self.spec, False)
        team_control.refuse_second_loop(self.spec, True)
        self.processes[9] = LOOP
        self.assertRaisesRegex(Failed, "kill 9", team_control.refuse_second_loop, self.spec, True)

    def test_a_stopped_loop_is_not_healthy_although_its_record_says_that_it_runs(self):
        self.patch(team_control.service_record, load=lambda _: {"state": "running", "since": 0})
        stopped = SimpleNamespace(fact=lambda: {"state": "stopped"})
        self.patch(team_control.support, service_for=lambda _: stopped)
        self.assertRaisesRegex(Failed, WATCHDOG, team_control.wait_unless_stopped, self.spec, 0)
