"""Moves of a real checkout: what they must not touch, and crashes in the middle."""

import os
import pwd
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from private import ROOT, needs_root

# isort: split
from agent import state
from agent.git import checkout, git, git_command, git_remote
from agent.journal import Failed, Held
from agent.paths import CURRENT, NEXT_VENV, VENV
from agent.python import runtime_switch
from agent.source import source

ME = pwd.getpwuid(os.getuid()).pw_name
OLD = {"a": "1", "same": "s", "gone/x": "x", "was-file": "f", "was-folder/y": "y", "config": "1"}
NEW = {"a": "2", "same": "s", "models/n": "n", "was-file/z": "z", "was-folder": "d", "config": "2"}


class Crash(BaseException):
    pass


def write(top, texts):
    for name, text in texts.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)


def run_git(top, *words):
    command = ["git", "-c", "user.name=t", "-c", "user.email=t@example.org", "-C", top, *words]
    return subprocess.check_output(command, text=True).strip()


class Checkout(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.origin = Path(tempfile.mkdtemp(dir=ROOT))
        run_git(cls.origin, "init", "-q")
        commits = []
        for texts in (OLD, NEW):
            run_git(cls.origin, "rm", "-rq", "--ignore-unmatch", ".")
            write(cls.origin, texts)
            run_git(cls.origin, "add", "-A")
            run_git(cls.origin, "commit", "-qm", "x")
            commits.append(run_git(cls.origin, "rev-parse", "HEAD"))
        cls.old, cls.new = commits

    def setUp(self):
        self.addCleanup(state.save, state.load())
        self.top = Path(tempfile.mkdtemp(dir=ROOT))
        self.repository = git.Repository(str(self.top), ME)
        self.prepare(self.old)
        os.symlink("releases/x", CURRENT)
        self.addCleanup(os.unlink, CURRENT)

    def prepare(self, commit):
        spec = {"path": str(self.top), "owner": ME, "repository": f"file://{self.origin}"}
        with mock.patch(
            "agent.system.files.make_dirs", lambda path, *_: os.makedirs(path, exist_ok=True)
        ):
            return source.converge(dict(spec, commit=commit), None)

    def texts(self):
        paths = [one for one in self.top.rglob("*") if one.is_file() and ".git" not in one.parts]
        return {str(one.relative_to(self.top)): one.read_text() for one in paths}

    def assert_at(self, commit, texts):
        self.assertEqual((self.repository.head(), self.texts()), (commit, texts))
        self.assertEqual(run_git(self.top, "status", "-s", "-uno"), "")

    def test_prepare_only_fetches(self):
        self.prepare(self.new)
        self.assert_at(self.old, OLD)
        checkout.move(self.repository, self.old, self.new)
        self.assert_at(self.new, NEW)

    def test_a_move_is_reversed_after_a_crash_at_any_command(self):
        self.prepare(self.new)
        real = git.Repository.run
        for count in range(100):
            left = iter(range(count))

            def run(*words, left=left, **options):
                if next(left, None) is None:
                    raise Crash
                return real(*words, **options)

            try:
                with mock.patch.object(git.Repository, "run", run):
                    checkout.move(self.repository, self.old, self.new)
                break
            except Crash:
                self.assertEqual(checkout.move_back(self.repository, self.new, self.old), [])
                self.assert_at(self.old, OLD)
        self.assertGreater(count, 2)
        self.assert_at(self.new, NEW)

    def test_ignored_files_in_the_way_hold_the_host(self):
        write(self.top, {".git/info/exclude": "*"})
        for name, shown in (("models/n",) * 2, ("was-folder/game", "was-folder")):
            write(self.top, {name: "mine"})
            with self.assertRaisesRegex(Held, f"would replace: {shown};"):
                self.prepare(self.new)
            self.assert_at(self.old, {**OLD, name: "mine"})
            (self.top / name).unlink()

    def test_a_link_to_a_volume_that_is_not_mounted_holds_the_host(self):
        (self.top / "models").symlink_to(ROOT + "/nowhere")
        with self.assertRaisesRegex(Held, "lead nowhere: models;"):
            self.prepare(self.new)

    def test_local_changes_hold_the_host_also_where_git_hides_them(self):
        write(self.top, {"a": "mine"})
        with self.assertRaisesRegex(Held, "has local changes"):
            self.prepare(self.new)
        run_git(self.top, "update-index", "--assume-unchanged", "a")
        with self.assertRaisesRegex(Held, "would replace: a;"):
            self.prepare(self.new)

    def test_the_way_back_loses_nothing_that_was_written_meanwhile(self):
        self.prepare(self.new)
        checkout.move(self.repository, self.old, self.new)
        write(self.top, {"a": "edit", "same": "edit", "models/trained": "t"})
        [saved] = checkout.move_back(self.repository, self.new, self.old)
        more = {os.path.basename(saved): "edit", "same": "edit", "models/trained": "t"}
        self.assertEqual(self.texts(), {**OLD, **more})

    def test_our_copy_of_a_tracked_file_is_no_local_change_and_stays(self):
        write(self.top, {"config": "ours"})
        state.update(placed={f"{self.top}/config": "digest"})
        self.assertTrue(git_command.commit(str(self.top))["dirty"])
        self.assertFalse(git_command.commit(str(self.top), [f"{self.top}/config"])["dirty"])
        self.prepare(self.new)
        checkout.move(self.repository, self.old, self.new)
        self.assertEqual(self.texts(), {**NEW, "config": "ours"})

    @needs_root
    def test_only_the_locks_of_our_killed_git_are_removed(self):
        def killed(*words, **options):
            write(self.top, {".git/shallow.lock": ""})
            return -9, ""

        folders = self.repository.git_folders()
        with mock.patch.multiple(self.repository, run=killed, git_folders=lambda: folders):
            self.repository.write(git_remote.LOCKS, "fetch")
        write(self.top, {".git/index.lock": ""})
        with self.assertRaisesRegex(Held, "index.lock belongs to another git"):
            self.prepare(self.new)
        self.assertEqual([one.name for one in self.top.glob(".git/*.lock")], ["index.lock"])
        with self.assertRaises(Failed):
            checkout.move(self.repository, self.old, self.new)
        checkout.move_back(self.repository, self.new, self.old)
        self.assert_at(self.old, OLD)

    def test_a_commit_that_the_repository_lacks_is_named(self):
        with self.assertRaisesRegex(Failed, "has no commit 1111"):
            self.prepare("1" * 40)


@unittest.skipUnless(os.getuid() == 0, "needs root")
class Venvs(unittest.TestCase):
    def test_a_switch_and_its_reversal_also_without_the_system_call(self):
        self.addCleanup(state.save, state.load())
        self.addCleanup(runtime_switch.remove, VENV)
        record = '{"base": {"path": "new"}, "searchPath": []}'
        write(Path(VENV), {"name": "old"})
        write(Path(NEXT_VENV), {"name": "new", "p2p-fleet.json": record})
        state.update(venv={"path": "old"})
        old, new = runtime_switch.plan()
        with mock.patch("ctypes.CDLL", side_effect=OSError):
            for venv_id, name in ((new, "new"), (new, "new"), (old, "old")):
                runtime_switch.use(venv_id)
                self.assertEqual(Path(VENV, "name").read_text(), name)
                self.assertEqual(state.load()["venv"], {"path": name})
        runtime_switch.prune(None)
        self.assertIsNone(runtime_switch.find(new))
