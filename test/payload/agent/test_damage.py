"""Checks what counts as proof of a power cut's damage, and what is flushed before a deletion."""

import errno
import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import private  # noqa: F401

# isort: split
from agent import state
from agent.daemon import doubled
from agent.git import git, git_damage
from agent.journal import Run
from agent.python import runtime_build, venv_damage
from agent.system import files

USER = files.owner_name(os.geteuid())


class InFolder(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.top = Path(folder.name).resolve()
        self.doing = Run("prepare", "c1")

    def write(self, name, data):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)
        return path


class Venvs(InFolder):
    def damage(self, size, *recorded):
        site = "lib/python3.11/site-packages"
        for number, one in enumerate(recorded):
            self.write(f"{site}/p{number}-1.dist-info/RECORD", b"a.py,sha256=x,%d\nb.py,,9\n" % one)
        self.write(f"{site}/a.py", b"x" * size)
        return [os.path.basename(path) for path in venv_damage.find(str(self.top))]

    def test_an_empty_file_or_one_that_ends_at_a_page_is_proof(self):
        self.assertEqual([self.damage(0, 9000), self.damage(8192, 9000)], [["a.py"]] * 2)

    def test_an_edit_or_a_file_that_some_package_ships_empty_is_no_proof(self):
        for sizes in ((8000, 9000), (8192, 8000), (0, 0), (0, 0, 9000), (0, 9000, 0)):
            self.assertEqual(self.damage(*sizes), [], sizes)

    def test_a_file_that_is_short_in_a_new_venv_too_is_no_proof(self):
        self.addCleanup(state.update, shortFiles=[])
        self.assertEqual(self.damage(0, 9000), ["a.py"])
        venv_damage.accept(str(self.top))
        self.assertEqual(self.damage(0, 9000), [])

    def test_damage_that_the_probe_has_skipped_is_reported_before_it_is_repaired(self):
        self.addCleanup(state.update, needsFullScan=False)
        self.damage(0, 9000)
        self.write("lib/python3.11/site-packages/p0-1.dist-info/RECORD", b"a.py,,9000\n" * 20000)
        venv = str(self.top)
        for count in (0, 1):
            self.assertEqual(len(venv_damage.find(venv, is_quick=True)), count)
            self.assertEqual(len(venv_damage.due_for_repair(venv)), count)

    def test_a_repair_leaves_the_switch_to_other_packages_to_the_restart(self):
        self.addCleanup(state.update, hasReplacedVenv=False)
        self.damage(0, 9000)
        for changes, version, switches in ((["numpy"], 1, False), ([], 2, False), ([], 1, True)):
            self.write(
                f"{version}/lib/python3.11/site-packages/p0-{version}.dist-info/RECORD", b"x"
            )
            switch = mock.Mock(find=lambda _: None)
            with mock.patch.multiple(
                runtime_build,
                VENV=str(self.top),
                NEXT_VENV=f"{self.top}/{version}",
                CURRENT=str(self.top),
                build_anew=mock.Mock(return_value=None),
                runtime=mock.Mock(changes=mock.Mock(return_value=changes)),
                runtime_switch=switch,
            ):
                runtime_build.replace_damaged(mock.Mock(), ["a.py"], None)
            self.assertEqual(switch.use.called, switches)

    def test_a_repair_names_the_packages_that_it_drops(self):
        self.damage(0, 9000)
        self.write("lib/python3.11/site-packages/Hand_made-1.0.dist-info/RECORD", b"x")
        self.write("next/lib/python3.11/site-packages/p0-2.dist-info/RECORD", b"x")
        warnings = []
        with mock.patch.multiple(
            runtime_build,
            VENV=str(self.top),
            NEXT_VENV=f"{self.top}/next",
            CURRENT=str(self.top),
            build_anew=mock.Mock(return_value=None),
            runtime=mock.Mock(),
            warn=warnings.append,
        ):
            runtime_build.replace_damaged(mock.Mock(), ["a.py"], None)
        self.assertRegex("".join(warnings), r"^the repaired venv lacks hand-made==1\.0; add")


class Refs(InFolder):
    def test_only_our_broken_refs_are_moved(self):
        subprocess.run(["git", "init", "-q", self.top], check=True)
        ours = [
            self.write(".git/refs/p2p-fleet/" + "a" * 40, b""),
            self.write(".git/refs/remotes/p2p-fleet/topic/one", bytes(41)),
        ]
        others = [
            self.write(".git/refs/heads/theirs", b""),
            self.write(".git/refs/p2p-fleet/busy.lock", b""),
        ]
        self.assertTrue(self.doing.step("refs", git_damage.repair, git.at(str(self.top), USER)))
        self.assertEqual([path for path in ours + others if path.exists()], others)


class Backups(InFolder):
    def restore(self, theirs, left, is_of_0_8=False):
        """Returns what a file has after an uninstall that finds `left` in its backup."""
        path = self.write("hosts.yaml", theirs)
        files.put(str(path), "ours", owner=USER)
        memory = state.load()
        if is_of_0_8:
            memory["originals"][str(path)] = str(self.top / "0123456789abcdef")
            state.save(memory)
        Path(memory["originals"][str(path)]).write_bytes(left)
        self.assertTrue(self.doing.step("restore", files.put_back, str(path)))
        return path.read_bytes() if path.exists() else None

    def test_a_whole_one_is_restored_also_if_it_is_empty_or_has_no_digest(self):
        self.assertEqual(self.restore(b"", b""), b"")
        self.assertEqual(self.restore(b"theirs", b"theirs", is_of_0_8=True), b"theirs")
        self.assertEqual(self.doing.notes, [])

    def test_a_broken_one_is_set_aside(self):
        for left, is_of_0_8 in ((b"", False), (b"the", False), (bytes(6), True)):
            self.assertIsNone(self.restore(b"theirs", left, is_of_0_8))
            self.assertEqual((self.top / "hosts.yaml.p2p-damaged").read_bytes(), left)
            self.assertIn("is not restored", self.doing.notes.pop())

    def test_an_empty_one_without_a_digest_is_restored_with_a_warning(self):
        self.assertEqual(self.restore(b"theirs", b"", is_of_0_8=True), b"")
        self.assertIn("restored as an empty file", self.doing.notes[0])


class MovesToAnotherVolume(InFolder):
    def move(self, code):
        source = self.write("games.db", b"games")
        failing = mock.patch("os.fsync", side_effect=OSError(code, "planted"))
        with failing, mock.patch.object(doubled, "rename", return_value=False):
            self.doing.step("move", doubled.move_file, str(source), str(self.top / "moved.db"))
        return sorted(path.name for path in self.top.glob("*.db"))

    def test_the_source_stays_if_its_copy_does_not_reach_the_disk(self):
        self.assertEqual(self.move(errno.EIO), ["games.db"])

    def test_a_volume_that_cannot_flush_is_no_obstacle(self):
        self.assertEqual(self.move(errno.EINVAL), ["moved.db"])
