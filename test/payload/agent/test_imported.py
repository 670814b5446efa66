"""When the daemon's packages have to be imported again."""
import os
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

from private import ROOT
from agent import state
from agent.phases import prepare
from agent.python import imported, venv
from agent.system import files

SPEC = {"interpreter": "/usr/bin/python3", "user": "root", "required": {"pack": "pack"}}


class LastImport(unittest.TestCase):
    def setUp(self):
        os.makedirs(os.path.dirname(imported.RECORD), exist_ok=True)
        self.site = Path(tempfile.mkdtemp(dir=ROOT), "site")
        (self.site / "pack").mkdir(parents=True)
        for name, text in ("pack/__init__.py", "from . import part"), ("pack/part.py", "a = 1"), ("more.pth", ""):
            (self.site / name).write_text(text)
        with mock.patch("agent.system.shell.environment", lambda: {"PATH": "", "PYTHONPATH": str(self.site)}):
            lacking, places, self.used = venv.check(sys.executable, ["pack"], None, bytecode=ROOT + "/links")
        self.assertEqual(lacking, {})
        imported.remember(SPEC, self.used, [place for place in places if place.startswith(ROOT)])
        self.assertTrue(imported.is_unchanged(SPEC))
        # The times of files advance with the kernel's ticks.
        time.sleep(0.02)

    def test_does_not_count_after_a_change(self):
        changes = {
            "an edit of the same length": lambda: (self.site / "pack/part.py").write_text("a = b"),
            "a deleted module": lambda: (self.site / "pack/part.py").unlink(),
            "a mode": lambda: (self.site / "pack/part.py").chmod(0o600),
            "a new module": lambda: (self.site / "json.py").touch(),
            "a start file": lambda: (self.site / "more.pth").write_text("/elsewhere"),
            "a folder above": lambda: self.site.parent.chmod(0o750),
            "half a record": lambda: Path(imported.RECORD).write_text("[["),
            "no record": imported.forget,
        }
        for name, change in changes.items():
            with self.subTest(name):
                self.setUp()
                change()
                self.assertFalse(imported.is_unchanged(SPEC))

    def test_does_not_count_for_another_user(self):
        self.assertFalse(imported.is_unchanged(dict(SPEC, user="ubuntu")))

    def test_does_not_count_if_it_is_of_the_format_without_shared_libraries(self):
        Path(imported.RECORD).write_text('[[], "%s"]' % files.digest_of([SPEC, [], []]))
        self.assertFalse(imported.is_unchanged(SPEC))

    def test_counts_after_a_change_of_other_files(self):
        (self.site.parent / "notes").touch()
        self.assertTrue(imported.is_unchanged(SPEC))

    def test_includes_shared_libraries(self):
        self.assertRegex(" ".join(self.used), r"/libc[.-]")

    def test_does_not_count_where_the_interpreter_is_a_script_that_starts_another(self):
        state.update(venv={"path": "/opt/versions/3.12/bin/python3"})
        self.assertFalse(venv.is_unchanged(SPEC))

    def test_counts_only_while_the_daemon_runs(self):
        state.update(venv={"path": SPEC["interpreter"]})
        for fact, works in ({"state": "running"}, True), ({"state": "failed"}, False), (None, False):
            with mock.patch("agent.services.services.here", lambda: [mock.Mock(fact=lambda: fact)]):
                self.assertEqual(prepare.venv_works(SPEC), works)
