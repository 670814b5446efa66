"""Which programs a probe reports as missing from the daemon's PATH."""

import os
import subprocess
import sys
import unittest
from unittest import mock

from test_takeover import InFolder

from agent.facts import programs


class WithPrograms(InFolder):
    """The folder has a home, the daemon's `bin`, and the stand-ins. No program may be run."""

    def setUp(self):
        super().setUp()
        self.ours = {"PATH": f"{self.top}/bin"}
        self.leader = {"PATH": f"{self.top}/stand-ins:{self.top}/bin", "VAST_API_KEY": ""}
        self.image = {}
        self.program("stand-ins/aws", "stand-ins/vastai", "stand-ins/hcloud")
        account = mock.Mock(pw_dir=f"{self.top}/home", pw_uid=1000)
        # The machine's own Homebrew and snap must not count.
        folders = ("~/.local/bin", "~/local/aws-cli", f"{self.top}/brew")
        for patch in (
            mock.patch("pwd.getpwnam", lambda name: {"team": account}[name]),
            mock.patch("agent.release.provider_access.STAND_INS", f"{self.top}/stand-ins"),
            mock.patch("agent.release.daemon_env.image_variables", lambda: self.image),
            mock.patch.multiple(
                programs, STAND_IN_FOLDERS=folders, AWS_FOLDERS=(*folders, f"{self.top}/snap")
            ),
        ):
            patch.start()
            self.addCleanup(patch.stop)

    def tearDown(self):
        self.assertFalse((self.top / "ran").exists())

    def program(self, *names):
        for name in names:
            os.chmod(self.write(name, f"#!/bin/sh\n: > {self.top}/ran\n"), 0o755)

    def fact(self, variables, old_daemon=None):
        return programs.fact({"user": "team", "daemonVariables": variables}, old_daemon) or {}


class Aws(WithPrograms):
    def test_is_reported_until_it_is_linked(self):
        self.assertEqual(self.fact(self.ours), {})
        self.program("home/.local/bin/aws", "bin/other")
        found = {"awsFolder": "~/.local/bin", "lost": [], "needsSudo": True}
        self.assertEqual(self.fact(self.ours), found)
        (self.top / "bin/aws").symlink_to(self.top / "gone")
        self.assertEqual(self.fact(self.ours), found)
        (self.top / "gone").symlink_to(self.top / "home/.local/bin/aws")
        self.assertEqual(self.fact(self.ours), {})

    def test_has_to_be_a_program(self):
        self.write("home/.local/bin/aws")
        self.write("home/local/aws-cli/aws/readme")
        self.assertEqual(self.fact(self.ours), {})

    def test_is_found_by_the_leaders_stand_in_except_in_a_snap(self):
        self.program("snap/aws")
        self.assertEqual(self.fact(self.leader)["awsFolder"], f"{self.top}/snap")
        self.program("home/local/aws-cli/aws")
        self.assertEqual(self.fact(self.leader), {})
        self.assertEqual(self.fact(self.ours)["awsFolder"], "~/local/aws-cli")

    def test_is_found_on_the_path_of_a_containers_image(self):
        self.program("home/.local/bin/aws")
        self.image = {"PATH": f"{self.top}/home/.local/bin"}
        self.assertEqual(self.fact(self.ours), {})

    def test_is_judged_by_the_installed_release_unless_a_run_asks(self):
        self.program("brew/aws")
        installed = {"launch": {"environment": self.leader}}
        with mock.patch.multiple(programs.release, current=lambda: "a", load=lambda _: installed):
            self.assertEqual(self.fact(None), {})
            self.assertEqual(self.fact(self.ours)["awsFolder"], f"{self.top}/brew")

    def test_is_no_error_for_an_unknown_user(self):
        self.assertIsNone(programs.fact({"user": "stranger"}, None))


@unittest.skipUnless(os.path.exists("/proc/self/environ"), "needs /proc")
class Takeover(WithPrograms):
    def lost(self, variables, *folders):
        """Returns what a daemon with these variables loses of an old one with this PATH."""
        argv = [sys.executable, "-c", "import sys; print(flush=True); sys.stdin.read()"]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen(argv, cwd=self.top, env={"PATH": ":".join(folders)}, **pipes) as old:
            old.stdout.readline()
            lost = self.fact(variables, {"pid": old.pid}).get("lost", [])
        return [os.path.relpath(path, self.top) for path in lost]

    def test_names_the_called_programs_that_only_the_old_path_has(self):
        self.program("conda/aria2c", "conda/aws", "conda/rsync", "conda/vim", "nvm/npx")
        self.program("bin/rsync", "elsewhere/sqlite3")
        lost = self.lost(self.ours, f"{self.top}/conda", "nvm")
        self.assertEqual(lost, ["conda/aria2c", "conda/aws", "nvm/npx"])

    def test_loses_nothing_of_a_daemon_that_we_have_started(self):
        self.assertEqual(self.lost(self.leader, "stand-ins", f"{programs.VENV}/bin"), [])

    def test_leaves_out_what_is_withheld(self):
        self.program("conda/vastai", "conda/hcloud", "conda/tailscale")
        # The team has passed Hetzner's key, so that command is not withheld.
        self.assertEqual(self.lost(self.leader, "conda"), ["conda/hcloud"])
        self.assertEqual(self.lost(self.ours, "conda"), ["conda/hcloud", "conda/vastai"])

    def test_does_not_repeat_an_aws_that_has_its_own_report(self):
        self.program("home/.local/bin/aws")
        self.assertEqual(self.lost(self.ours, "home/.local/bin"), [])
