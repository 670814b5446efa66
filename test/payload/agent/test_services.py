"""The team's services: the runner as a real process, and what the agent makes of its record."""

import json
import os
import shutil
import signal
import subprocess
import sys
import time
import unittest
from unittest import mock

import private

# isort: split
from agent import paths
from agent.facts import code_faults
from agent.jobs import running_jobs
from agent.journal import Failed
from agent.machine import inspection
from agent.release import daemon_env, launcher
from agent.services import service_record
from agent.switch import team_control
from agent.takeover import old_loops
from forwarder.leader import fence, tenure

# A runner ends all processes of its service's name, and this suite runs on two Pythons at once.
NAME = f"team-training-loop-{os.getpid()}"
# Starts the runner with this test's paths, which come from the environment.
START = """import json, os, sys
payload, values = json.loads(os.environ["PLACES"])
sys.path.insert(0, payload)
from agent import paths
vars(paths).update(values)
from services import runner
runner.mounts.FSTAB = paths.CURRENT + "/fstab"
runner.PROGRAM_STOP_SECONDS = runner.FAMILY_STOP_SECONDS = 0.1
runner.main([])"""
WORK = private.ROOT + "/work"
SECRETS = paths.SECRET_ENV + "test"
# As the training loop does, it ignores SIGTERM and has a child in another session.
SLEEPER = """import os, signal, subprocess, time
signal.signal(signal.SIGTERM, signal.SIG_IGN)
child = subprocess.Popen(["sleep", "600"], start_new_session=True)
open("pids.new", "w").write(f"{os.getpid()} {child.pid}")
os.rename("pids.new", "pids")
time.sleep(600)"""


def write(path, value):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path + ".new", "w") as stream:
        stream.write(value if isinstance(value, str) else json.dumps(value))
    os.replace(path + ".new", path)


def eventually(look):
    for _ in range(1200):
        if found := look():
            return found
        time.sleep(0.05)
    raise AssertionError("it did not happen")


def is_alive(pid):
    return inspection.stat_of(pid)[0] is not None


def state_is(state):
    return lambda: service_record.load(NAME).get("state") == state


class Runner(unittest.TestCase):
    def setUp(self):
        for folder in (WORK, os.path.dirname(service_record.path_of(NAME))):
            os.makedirs(folder)
        for folder in (WORK, f"{paths.SUPPORT}/{NAME}", paths.CURRENT, paths.SWITCH, paths.VENV):
            self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        write(SECRETS, {"KEY": "planted-value"})
        self.addCleanup(os.unlink, SECRETS)

    def start(self, argv, inherited=(), **program):
        launch = {"workingDirectory": WORK, "environment": {"PATH": "/usr/bin:/bin", "A": "daemon"}}
        service = {"name": NAME, "program": {"argv": argv, "environment": {"A": "own"}, **program}}
        release = {"launch": launch, "secrets": {SECRETS: "1"}, "services": [service]}
        write(paths.CURRENT + "/release.json", release)
        values = {name: value for name, value in vars(paths).items() if name.isupper()}
        own = {
            "PLACES": json.dumps([os.path.abspath(private.PAYLOAD), values]),
            "RINGRIFT_P2P_SERVICE": "ringrift-p2p-" + NAME,
        }
        process = subprocess.Popen(
            [sys.executable, "-IB", "-c", START],
            env={**own, **dict(inherited)},
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        return process

    def pids(self):
        """Of the next start of SLEEPER."""
        eventually(lambda: os.path.exists(WORK + "/pids"))
        with open(WORK + "/pids") as stream:
            os.unlink(stream.name)
            return [int(pid) for pid in stream.read().split()]

    def failure(self):
        with self.assertRaises(Failed) as raised:
            team_control.wait({"name": NAME, "readySeconds": 60}, 0)
        return str(raised.exception)

    def test_waits_for_a_declared_mount(self):
        write(paths.CURRENT + "/fstab", f"server:/data {WORK}/data nfs")
        self.start(["sleep", "600"])
        eventually(state_is("waiting"))
        self.assertEqual(service_record.load(NAME)["why"], f"{WORK}/data is not mounted")
        os.unlink(paths.CURRENT + "/fstab")
        eventually(state_is("running"))

    def test_variables(self):
        inherited = {"CUDA_VISIBLE_DEVICES": "1", "HF_TOKEN": "owners"}
        self.start(
            ["sh", "-c", 'echo "$A $KEY $CUDA_VISIBLE_DEVICES $HF_TOKEN" > seen'], inherited
        ).wait()
        with open(WORK + "/seen") as stream:
            self.assertEqual(stream.read(), "own planted-value 1 \n")

    def test_a_death_by_name_is_not_blamed_on_memory(self):
        write(WORK + "/wrapper", "exec sh -c 'sleep 4; kill -9 $$' gumbel")
        by_name = 'after 15 minutes, the daemon kills a command that has "{}"'
        for argv, cause in (
            (["sh", "-c", "kill -9 $$"], "out of memory?"),
            (["sh", "-c", "kill -9 $$", "data/selfplay"], by_name.format("selfplay")),
            (["sh", "wrapper"], by_name.format("gumbel")),
        ):
            self.start(argv).wait()
            ending = service_record.load(NAME)["ending"]
            self.assertEqual(ending, f"was killed by signal 9 ({cause})")

    def seen_unless_fault(self):
        offered = {"URL": "offered", "A": "offered", "KEY": "offered"}
        fault = {"id": "x", "file": "job.py", "sign": r"use\(other\)", "environment": offered}
        self.start(["sh", "-c", 'echo "$URL $A $KEY" > seen'], unlessFault=fault).wait()
        with open(WORK + "/seen") as stream:
            return stream.read()

    def test_variables_that_a_fault_withholds(self):
        write(WORK + "/job.py", "use(other)")
        self.assertEqual(self.seen_unless_fault(), " own planted-value\n")
        write(WORK + "/job.py", "use(named)")
        self.assertEqual(self.seen_unless_fault(), "offered own planted-value\n")

    def test_a_file_that_cannot_be_read_withholds_them_too(self):
        os.symlink("job.py", WORK + "/job.py")
        self.assertEqual(self.seen_unless_fault(), " own planted-value\n")

    def test_faults_in_a_checkout(self):
        write(WORK + "/faulty.py", "a\r\nb")
        write(WORK + "/mended.py", "a\nc")
        os.mkfifo(WORK + "/pipe.py")
        os.mkdir(WORK + "/folder.py")
        os.symlink("loop.py", WORK + "/loop.py")
        os.symlink("/dev/zero", WORK + "/device.py")
        names = ("mended", "missing", "pipe", "folder", "loop", "device", "faulty")
        faults = [{"id": name, "file": name + ".py", "sign": r"a\nb|\x00"} for name in names]
        self.assertEqual(code_faults.fact(WORK, faults), ["faulty"])

    def test_same_variables_as_the_launcher(self):
        image = {"PATH": "/image/bin:/bin", "LD_LIBRARY_PATH": "/image/lib", "CUDA_HOME": "/old"}
        write(paths.VENV + paths.VENV_RECORD, {"environment": image})
        inherited = {"LD_LIBRARY_PATH": "/other", "CUDA_HOME": "/new", "NVIDIA_API_KEY": "x"}
        environment = {"PATH": f"/first:{paths.VENV}/bin:/usr/bin:/bin"}
        launch = {"workingDirectory": WORK, "environment": environment, "argv": ["/usr/bin/env"]}
        write(paths.CURRENT + "/release.json", {"launch": launch})
        write(paths.CURRENT + "/run", launcher.TEXT)
        command = [sys.executable, "-IB", paths.CURRENT + "/run"]
        lines = subprocess.check_output(command, env=inherited, text=True).splitlines()
        ours = daemon_env.plain_variables({"launch": launch}, inherited)
        self.assertEqual(ours, dict(line.split("=", 1) for line in lines))

    def test_last_error_without_secrets(self):
        program = "import os; raise ValueError('bad ' + os.environ['KEY'])"
        self.assertEqual(self.start([sys.executable, "-c", program]).wait(), 1)
        self.assertEqual(self.failure(), "exited with status 1: ValueError: bad [secret]")

    def test_ending_without_error_is_a_failure(self):
        self.start(["echo", "all done"])
        self.assertEqual(self.failure(), "exited with status 0: all done")

    def test_missing_program(self):
        self.start(["restic-typo"])
        self.assertRegex(self.failure(), "^could not be started: restic-typo: ")

    def test_is_no_job_and_no_orphan_and_ends_whole(self):
        write(WORK + "/train_loop.py", SLEEPER)
        runner = self.start([sys.executable, "train_loop.py"])
        pids = self.pids()
        self.assertEqual(inspection.stat_of(pids[0])[0], runner.pid)
        self.assertEqual(running_jobs.kind_of("train_loop.py", False), "training")
        self.assertNotIn(pids[0], [job["pid"] for job in running_jobs.fact()])
        runner.terminate()
        self.assertEqual(runner.wait(), 0)
        self.assertEqual(list(filter(is_alive, pids)), [])
        self.assertNotIn("exits", service_record.load(NAME))

    def test_one_copy_after_the_runner_was_killed(self):
        first = self.start([sys.executable, "-c", SLEEPER])
        old = self.pids()
        first.send_signal(signal.SIGKILL)
        first.wait()
        self.start([sys.executable, "-c", SLEEPER])
        self.pids()
        self.assertEqual(list(filter(is_alive, old)), [])

    def test_step_down_and_next_boot_and_return(self):
        nodes, h1, h2 = WORK + "/nodes.json", {"node": "h1", "term": 1}, {"node": "h2", "term": 2}
        write(nodes, {"leader": h1})
        command, leader = [sys.executable, "-c", SLEEPER], ["h1", nodes, WORK]
        runner = self.start(command, leader=leader)
        pids = self.pids()
        write(WORK + "/leader.json", {"leader": h2, "confirmed": True, "deployed": h1})
        eventually(state_is("standby"))
        self.assertEqual(list(filter(is_alive, pids)), [])
        runner.terminate()
        runner.wait()
        os.unlink(service_record.path_of(NAME))
        runner = self.start(command, leader=leader)
        eventually(state_is("standby"))
        self.assertEqual(service_record.load(NAME)["why"], "h2 leads now")
        self.assertFalse(os.path.exists(WORK + "/pids"))
        write(nodes, {"leader": {"node": "h1", "term": 3}})
        runner.terminate()
        runner.wait()
        self.start(command, leader=leader)
        self.pids()

    def test_stops_when_the_lease_ends_and_starts_when_it_is_renewed(self):
        nodes = WORK + "/nodes.json"
        write(nodes, {"leader": {"node": "h1", "term": 1}})
        fence.set_lease(WORK, 600)
        self.start([sys.executable, "-c", SLEEPER], leader=["h1", nodes, WORK])
        pids = self.pids()
        fence.set_lease(WORK, -1)
        eventually(state_is("waiting"))
        self.assertEqual(list(filter(is_alive, pids)), [])
        self.assertIn("neither a quorum", service_record.load(NAME)["why"])
        self.assertFalse(tenure.runs_services(WORK))
        fence.set_lease(WORK, 600)
        self.pids()
        self.assertNotIn("exits", service_record.load(NAME))

    def test_waits_for_an_unfinished_switch(self):
        write(paths.SWITCH_JOURNAL, {})
        self.start([sys.executable, "-c", SLEEPER])
        eventually(state_is("waiting"))
        self.assertFalse(os.path.exists(WORK + "/pids"))
        os.unlink(paths.SWITCH_JOURNAL)
        self.pids()


class Conditions(unittest.TestCase):
    def test_table(self):
        for supervised, record, expected in [
            ("running", {"state": "running", "since": 999}, "running"),
            ("running", {"state": "running", "since": 900, "exits": [895]}, "running"),
            ("running", {"state": "running", "since": 999, "exits": [994]}, "crashed"),
            ("running", {"state": "running", "since": 950, "exits": [700, 800, 900]}, "crashed"),
            ("running", {"state": "running", "since": 350, "exits": [100, 200, 300]}, "running"),
            ("starting", {"state": "ended"}, "crashed"),
            ("restarting", {}, "crashed"),
            ("running", {"state": "standby"}, "standby"),
            ("running", {"state": "waiting"}, "stopped"),
            ("stopped", {"state": "running"}, "stopped"),
        ]:
            with self.subTest(supervised=supervised, record=record):
                self.assertEqual(service_record.condition(supervised, record, 10, 1000), expected)


class OwnLoops(unittest.TestCase):
    def test_command_lines(self):
        self.assertEqual(
            old_loops.role_of(["/v/bin/python3", "-u", "/a/scripts/master_loop.py"]), "loop"
        )
        self.assertEqual(old_loops.role_of(["python", "-m", "scripts.master_loop"]), "loop")
        self.assertNotEqual(old_loops.role_of(["vim", "scripts/master_loop.py"]), "loop")
        self.assertNotEqual(
            old_loops.role_of(["python", "scripts/master_loop.py", "--status"]), "loop"
        )
        self.assertNotEqual(
            old_loops.role_of(["python", "scripts/master_loop_watchdog.py"]), "loop"
        )

    def test_files_and_their_variables(self):
        self.addCleanup(shutil.rmtree, WORK)
        line = "@reboot RINGRIFT_RECOVERY_KEY=s3cret VAST_IDLE_ENABLED=false python master_loop.py"
        write(WORK + "/a.cron", line)
        write(WORK + "/b.cron", f"# {line}\n{line} --status\nDescription=Watches master_loop.py")
        job = "<string>master_loop.py</string><key>VAST_IDLE_ENABLED</key>\n <string>true</string>"
        write(WORK + "/c.plist", job)
        places = {"cron": [WORK + "/*.cron"], "launchd": [WORK + "/*.plist"]}
        with mock.patch.object(old_loops, "STARTERS", places):
            found = old_loops.configured()
        self.assertEqual(
            [(one["id"], one["variables"]) for one in found],
            [
                (WORK + "/a.cron", {"VAST_IDLE_ENABLED": "false"}),
                (WORK + "/c.plist", {"VAST_IDLE_ENABLED": "true"}),
            ],
        )
        old_loops.refuse_second(["python", "backup.py"], found)
        with self.assertRaisesRegex(Failed, "a training loop already: cron .*a.cron, launchd"):
            old_loops.refuse_second(["sh", "-c", "python scripts/master_loop.py"], found)
