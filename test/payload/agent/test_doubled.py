"""The folder <ai-service>/ai-service, into which parts of the daemon write."""

import errno
import getpass
import glob
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from private import ROOT  # isort: skip

from agent.daemon import doubled

USER = getpass.getuser()


class DoubledFolder(unittest.TestCase):
    def setUp(self):
        self.repository = Path(tempfile.mkdtemp(dir=ROOT))
        self.addCleanup(shutil.rmtree, self.repository)
        self.service = self.repository / "ai-service"
        self.write({"scripts/p2p_orchestrator.py": ""})

    def write(self, texts):
        for name, text in texts.items():
            (self.service / name).parent.mkdir(parents=True, exist_ok=True)
            (self.service / name).write_text(text)

    def contents(self):
        found = [Path(at, name) for at, _, names in os.walk(self.service) for name in names]
        texts = {str(path.relative_to(self.service)): path.read_text() for path in found}
        return {name: text for name, text in texts.items() if text and doubled.IGNORE not in name}

    def converge(self):
        return doubled.converge(str(self.service), USER)

    def fact(self):
        return doubled.fact(str(self.service))

    def test_what_is_written_there_lands_in_the_true_folder(self):
        self.assertEqual(self.fact(), {"files": 0})
        self.converge()
        self.write({"ai-service/data/games/a.db": "game"})
        self.assertEqual((self.service / "data/games/a.db").read_text(), "game")
        self.assertTrue((self.service / "ai-service/scripts/p2p_orchestrator.py").exists())
        self.assertEqual((self.fact(), self.converge()), (None, None))

    def test_git_sees_nothing_and_walkers_come_to_an_end(self):
        git = ["git", "-C", str(self.repository), "-c", "user.name=a", "-c", "user.email=a@b.c"]
        for command in (["init", "-q"], ["add", "."], ["commit", "-qm", "first"]):
            subprocess.run(git + command, check=True)
        self.converge()
        self.assertEqual(subprocess.check_output([*git, "status", "--porcelain"]), b"")
        subprocess.run(["find", "-L", self.service], check=True, capture_output=True)
        self.assertEqual(len(glob.glob(f"{self.service}/**/*.py", recursive=True)), 2)

    def check_merge(self):
        ours = {"data/a.db": "true", "data/a.moved-1.db": "older", "models/x": "a file"}
        self.write(ours)
        self.write(
            {
                "ai-service/data/a.db": "doubled",
                "ai-service/data/a.db-wal": "its log",
                "ai-service/data/deep/b.jsonl": "b",
                "ai-service/models/x/c.pth": "c",
                "ai-service/runs/d.txt": "d",
            }
        )
        self.assertEqual(self.fact(), {"files": 5})
        self.assertEqual(self.converge(), ("5 files", "linked"))
        moved = {
            "data/a.moved-2.db": "doubled",
            "data/a.moved-2.db-wal": "its log",
            "data/deep/b.jsonl": "b",
            "models/x.moved-1/c.pth": "c",
            "runs/d.txt": "d",
        }
        self.assertEqual(self.contents(), {**ours, **moved})
        self.assertEqual(os.readlink(self.service / "ai-service/runs"), "../runs")
        self.assertIsNone(self.fact())

    def test_files_are_moved_without_overwriting(self):
        self.check_merge()

    def another_file_system(self):
        def rename(path, place, real=os.rename):
            if "/ai-service/ai-service/" in path:
                raise OSError(errno.EXDEV, "Invalid cross-device link")
            real(path, place)

        return mock.patch("os.rename", rename)

    def test_files_are_copied_to_another_file_system(self):
        with self.another_file_system():
            self.check_merge()

    def test_a_file_in_use_is_not_copied(self):
        self.write({"ai-service/data/a.db": "a", "ai-service/data/a.db-wal": "log"})
        with self.another_file_system():
            with open(self.service / "ai-service/data/a.db"):
                self.assertEqual(self.converge(), ("2 files", "2 left that are in use"))
            self.assertEqual(self.converge(), ("2 files", "linked"))
        self.assertEqual(self.contents(), {"data/a.db": "a", "data/a.db-wal": "log"})

    def test_the_teams_own_link_stays(self):
        os.symlink(".", self.service / "ai-service")
        self.assertEqual((self.fact(), self.converge()), (None, None))

    def test_leaving_removes_the_links_and_keeps_the_games(self):
        self.converge()
        self.write({"ai-service/data/a.db": "game"})
        doubled.remove()
        self.assertFalse((self.service / "ai-service").exists())
        self.assertEqual(self.contents(), {"data/a.db": "game"})
