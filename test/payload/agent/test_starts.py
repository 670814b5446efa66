"""What comes before a service's start, and when a start or a reload is needed."""

import json
import os
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

from earlier_scripts import earlier
from private import ROOT

# isort: split
from agent.journal import Failed
from agent.machine import inspection
from agent.release import launcher
from agent.services import service_systemd, services
from agent.switch import switching
from agent.system import mounts
from agent.upkeep import upkeep


class InFolder(unittest.TestCase):
    def setUp(self):
        self.top = Path(tempfile.mkdtemp(dir=ROOT)).resolve()

    def write(self, name, text=""):
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        (self.top / name).write_text(text.replace("@", str(self.top)))

    def patch(self, module, **values):
        change = mock.patch.multiple(module, **values)
        change.start()
        self.addCleanup(change.stop)


class Mounts(InFolder):
    def setUp(self):
        super().setUp()
        top = self.top
        self.patch(mounts, FSTAB=f"{top}/fstab", UNITS=f"{top}/units", MOUNT_TABLE=f"{top}/table")
        self.write("table", "/dev/a / ext4 rw 0 0\n")
        self.write("home/service/data/file")
        self.service = top / "home/service"

    def awaited(self, fstab):
        self.write("fstab", fstab)
        return [os.path.relpath(one, self.top) for one in mounts.awaited(str(self.service))]

    def test_above_the_code_and_in_its_data_are_awaited(self):
        for point in ("home", "home/service/data", "home/service/data/a/b", "home/service/models"):
            for options in ("", "nofail,_netdev 0 0", "noauto,x-systemd.automount"):
                self.assertEqual(self.awaited(f"a:/b\t@/{point}/ nfs {options}"), [point])

    def test_others_are_not(self):
        for line in (
            "a @/home ext4 noauto",
            "  #a @/home ext4 defaults",
            "a none swap sw",
            "a @/ho ext4",
            "a @/home/service/backup ext4",
            "\nbroken\n",
        ):
            self.assertEqual(self.awaited(line), [])

    def test_are_found_through_links(self):
        (self.service / "models").symlink_to(self.top / "my disk/models")
        (self.service / "data/games").symlink_to(self.top / "real/games")
        (self.top / "alias").symlink_to("real")
        fstab = "a @/my\\040disk ext4\nb @/alias ext4\n"
        self.assertEqual(self.awaited(fstab), ["my disk", "real"])
        self.write("table", fstab.replace("alias", "real"))
        self.assertEqual(self.awaited(fstab), [])

    def test_a_unit_counts_once_it_is_enabled(self):
        self.write("units/home.mount", "[Mount]\nWhere = @/home\n")
        self.assertEqual(self.awaited(""), [])
        (self.top / "units/remote-fs.target.wants").mkdir()
        (self.top / "units/remote-fs.target.wants/home.mount").symlink_to("../home.mount")
        self.assertEqual(self.awaited(""), ["home"])

    def test_a_missing_one_blocks_a_restart_unless_the_leader_steps_down(self):
        def load(digest):
            environment = {"RINGRIFT_IS_COORDINATOR": "false" if digest == "follower" else "true"}
            return {"launch": {"workingDirectory": str(self.service), "environment": environment}}

        self.patch(switching.release, load=load)
        run = mock.Mock()
        self.assertTrue(switching.check_mounts(run, "digest"))
        self.write("fstab", "a @/home ext4")
        self.assertFalse(switching.check_mounts(run, "digest"))
        self.assertEqual(run.outcome, "blocked")
        self.assertIn(f"{self.top}/home is not mounted", run.error)
        self.assertTrue(switching.check_mounts(run, "follower"))

    def test_the_launcher_enters_the_checkout_after_its_mount(self):
        launch = {"argv": ["/bin/ls"], "workingDirectory": "@/late", "environment": {}}
        self.write("release.json", json.dumps({"launch": launch}))
        text = launcher.TEXT.replace("/etc/fstab", mounts.FSTAB)
        (self.top / "run").write_text(text.replace("/proc/self/mounts", mounts.MOUNT_TABLE))
        self.write("fstab", "a @/late ext4")
        command = [sys.executable, "-IB", self.top / "run"]
        child = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(child.kill)
        self.assertIn(f"{self.top}/late is not mounted", child.stderr.readline())
        self.write("late/queue.db")
        self.write("table", "a @/late ext4")
        self.assertEqual(child.communicate(), ("queue.db\n", ""))


class Jobs(InFolder):
    # A job prints its ID, and ends when the test closes its input.
    JOB = "sh -c 'echo $$; exec cat' <&3"

    def start(self, manager, before=""):
        """Starts a daemon with one job through the launcher, and returns both."""
        script = f"exec 3<&0; {before} {self.JOB} & exec cat"
        launch = {"argv": ["/bin/sh", "-c", script], "workingDirectory": "@", "environment": {}}
        self.write("release.json", json.dumps({"manager": manager, "launch": launch}))
        (self.top / "run").write_text(launcher.TEXT)
        command = [sys.executable, "-IB", self.top / "run"]
        daemon = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(daemon.communicate)
        return daemon, int(daemon.stdout.readline())

    def survivors(self, crashed, jobs):
        for daemon in crashed:
            daemon.kill()
            daemon.wait()
        self.start("own")
        return [job for job in jobs if inspection.stat_of(job)[1]]

    def test_end_before_the_next_start_only_if_their_daemon_has_ended(self):
        daemon, detached = self.start("supervisord", "env -i setsid --fork")
        unmarked, stranger = self.start("systemd")
        _, working = self.start("supervisord")
        left = self.survivors([daemon, unmarked], [detached, stranger, working])
        self.assertEqual(left, [stranger, working])

    def test_of_a_daemon_from_before_the_upgrade_end_too(self):
        daemon, job = self.start(None)
        processes = [(daemon.pid, [inspection.PYTHON, "scripts/p2p_orchestrator.py"]), (job, [""])]
        self.patch(inspection, init=lambda: "none", processes=lambda: processes)
        upkeep.mark_running_daemon()
        self.assertEqual(self.survivors([], [daemon.pid, job]), [daemon.pid, job])
        self.assertEqual(self.survivors([daemon], [job]), [])


class Launchers(InFolder):
    def test_of_other_versions_are_told_from_edited_ones(self):
        other = launcher.with_checksum("#!/bin/sh\n")
        for text, is_other in (
            (other, True),
            (earlier("launcher-5"), True),
            (launcher.TEXT, False),
            (other + "\n", False),
            (other.replace("/sh", "/bash"), False),
        ):
            (self.top / "run").write_text(text)
            self.assertEqual(text in launcher.other_versions(f"{self.top}/run"), is_other)


class Reloads(InFolder):
    """systemd says NeedDaemonReload=yes in all of these."""

    def is_stale(self, *written, drop_in=""):
        top = self.top
        self.patch(service_systemd, PLACES=[str(top)], RELOAD_MARKS=[f"{top}/new", f"{top}/reload"])
        for name in written:
            # The kernel stamps files with a coarse clock.
            time.sleep(0.02)
            self.write(name)
        service = services.Systemd("a")
        service.path = f"{top}/a.service"
        return service.is_stale({"NeedDaemonReload": "yes", "DropInPaths": f"{top}/{drop_in}"})

    def test_are_not_needed_for_the_files_of_others(self):
        self.assertFalse(self.is_stale("a.service", "reload", "multi-user.target.wants/b.service"))
        self.assertFalse(self.is_stale("service.d/all.conf", drop_in="service.d/all.conf"))

    def test_are_not_needed_for_a_unit_that_was_read_when_it_was_new(self):
        self.assertFalse(self.is_stale("reload", "a.service", "multi-user.target.wants/a.service"))

    def test_are_needed_after_an_edit_was_loaded_and_reverted(self):
        self.assertTrue(self.is_stale("multi-user.target.wants/a.service", "reload", "a.service"))
        self.assertTrue(self.is_stale("reload", drop_in="a.service.d/deleted.conf"))


class SupervisordStarts(unittest.TestCase):
    def commands(self, action, states):
        """Returns the commands, each with the state that it met. The last state stays."""
        service, seen, now = services.Supervisord("other"), [], list(states)
        service.status = lambda: (now.pop(0) if now[1:] else now[0], "", None)
        service.call = lambda word, *_, **options: seen.append((word, now[0])) or (0, "")
        getattr(service, action)()
        self.assertEqual(now, states[-1:])
        return seen

    def test_wait_for_a_stop_that_is_under_way(self):
        seen = self.commands("restart", ["STOPPING"] * 2 + ["STOPPED"] * 2 + ["RUNNING"])
        self.assertEqual(seen, [("update", "STOPPED"), ("restart", "STOPPED")])
        self.commands("halt", ["STOPPING", "STOPPING", "STOPPED"])

    def test_are_repeated_if_a_stop_came_between(self):
        seen = self.commands("restart", ["RUNNING", "STOPPING", "STOPPED", "STARTING"])
        self.assertEqual([word for word, _ in seen], ["update", "restart", "start"])

    def test_fail_if_the_program_stays_down(self):
        with self.assertRaisesRegex(Failed, "has not started other, which is FATAL"):
            self.commands("restart", ["FATAL"])
