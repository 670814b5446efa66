"""The data guard in real venvs, against the stand-in's clean-up."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import private

# isort: split
from agent import main, paths
from agent.guards.guards import data_guard, kill_guard, observer, port_guard
from agent.journal import Failed, Run
from agent.python import venv
from agent.system import files
from agent.upkeep import built_on
from exporter import alterations

CLEAN_UP = pathlib.Path(private.PAYLOAD, "../lab/daemon/scripts/disk_monitor.py")
VENVS = [paths.VENV, paths.NEXT_VENV, paths.PREVIOUS_VENV, paths.KEPT_VENVS + "/a"]


def make_venv(folder):
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder], check=True)


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class Guard(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp())
        for folder in (self.root, *VENVS):
            self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        self.service = self.root / "ai-service"
        for name in ("scripts", "data", "logs"):
            (self.service / name).mkdir(parents=True)
        (self.service / "ai-service").symlink_to(".")
        shutil.copy(CLEAN_UP, self.service / "scripts")
        make_venv(paths.VENV)

    def survives(self, given=None, script="scripts/disk_monitor.py", folder=paths.VENV):
        command = [folder + "/bin/python", script, "--threshold", "0"]
        command += ["--ringrift-path", given or self.service]
        done = subprocess.run(command, cwd=self.service, capture_output=True, check=True)
        self.assertEqual(done.stderr, b"")
        return (self.service / "data").exists()

    def test_without_it_the_data_is_lost(self):
        self.assertFalse(self.survives())

    def test_every_venv_gets_it_once(self):
        for folder in VENVS[1:]:
            make_venv(folder)
        self.assertEqual(data_guard.unguarded_venvs(), VENVS)
        self.assertEqual(data_guard.converge(), ("missing", "installed"))
        self.assertIsNone(data_guard.converge())
        for folder in VENVS:
            self.assertTrue(self.survives(folder=folder), folder)

    def test_a_new_venv_has_it(self):
        venv.create(paths.NEXT_VENV, sys.executable, {"system": False, "venv": False}, None, "root")
        self.assertTrue(self.survives(folder=paths.NEXT_VENV))

    def test_it_compares_real_paths(self):
        data_guard.converge()
        (self.root / "link").symlink_to(self.service)
        for given in (".", "logs/..", "../link", f"{self.service}/ai-service/"):
            self.assertTrue(self.survives(given), given)
        self.assertTrue(self.survives(script="../link/scripts/disk_monitor.py"))

    def test_it_protects_the_folder_that_holds_linked_data(self):
        data_guard.converge()
        (self.root / "data").mkdir()
        (self.service / "data").rename(self.root / "data/ringrift")
        (self.service / "data").symlink_to("../data/ringrift")
        self.assertTrue(self.survives(self.root))

    def test_it_leaves_the_rest_of_the_clean_up_and_other_programs_alone(self):
        data_guard.converge()
        log, small = self.service / "logs/old.log", self.service / "data/games/synced/w"
        log.touch()
        os.utime(log, (0, 0))
        small.mkdir(parents=True)
        self.assertEqual([self.survives(), log.exists(), small.exists()], [True, False, False])
        shutil.copy(CLEAN_UP, self.service / "scripts/own_disk_monitor.py")
        self.assertFalse(self.survives(script="scripts/own_disk_monitor.py"))

    def test_a_damaged_guard_is_drift_but_endangers_no_start(self):
        data_guard.converge()
        module, loader = sorted(files.matching(paths.VENV + "/lib/*/site-packages/p2p*"), key=len)
        kill_guard.converge()
        observer.converge()
        port_guard.converge()
        for path in (module, loader):
            for damage in (
                os.unlink,
                lambda one: os.truncate(one, 9),
                lambda one: os.chmod(one, 0),
            ):
                damage(path)
                self.assertEqual(alterations.of_venvs(), ["data guard"])
                data_guard.converge()
                self.assertEqual(alterations.of_venvs(), [])
        self.assertEqual(built_on.worth_watching([loader]), [])

    def test_a_prepare_that_fails_has_installed_it(self):
        run = Run("prepare", "")
        failing = mock.patch("agent.phases.prepare.prepare", side_effect=Failed("no room"))
        with failing, mock.patch.object(main, "take_lock"), mock.patch.object(main, "state"):
            main.take_lock.return_value = None
            main.perform(run, {}, {}, "")
        self.assertEqual(run.error, "no room")
        self.assertTrue(self.survives())

    def test_root_writes_through_no_link(self):
        (site,) = files.matching(paths.VENV + "/lib/*/site-packages")
        os.rmdir(site)
        os.symlink(self.service / "logs", site)
        self.assertRaisesRegex(Failed, "leads out of", data_guard.converge)
        self.assertEqual(os.listdir(site), [])
