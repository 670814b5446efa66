"""Files of others that the agent edits: they keep what they are, work, and come back unchanged."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from private import ROOT, needs_root

# isort: split
from agent import state
from agent.journal import Failed
from agent.machine import host_keys, start_scripts
from agent.services import service_own
from agent.system import files, foreign_files
from agent.takeover import competitors, old_lines

BLOCK, KEYS = service_own.BLOCK, host_keys.block("/v")


def identity(path):
    info = os.lstat(path)
    return info.st_mode, info.st_uid, info.st_gid, info.st_nlink


class InFolder(unittest.TestCase):
    def setUp(self):
        self.addCleanup(state.save, state.load())
        self.top = Path(tempfile.mkdtemp(dir=ROOT))
        self.file = self.top / "onstart.sh"
        self.path = str(self.file)


class Edits(InFolder):
    def setUp(self):
        super().setUp()
        self.file.write_bytes(b"# caf\xe9\r\nold")

    def edit(self, path=None):
        self.assertTrue(foreign_files.edit(str(path or self.file), lambda text: text + " new"))

    @needs_root
    def test_keep_mode_group_attributes_and_an_owner_without_a_name(self):
        os.chown(self.file, 54321, 54322)
        os.chmod(self.file, 0o2750)
        os.setxattr(self.file, "user.note", b"kept")
        before = identity(self.file)
        self.edit()
        self.assertEqual(identity(self.file), before)
        self.assertEqual(os.getxattr(self.file, "user.note"), b"kept")
        self.assertEqual(self.file.read_bytes(), b"# caf\xe9\r\nold new")
        self.assertEqual(os.listdir(self.top), ["onstart.sh"])

    def test_go_through_a_symbolic_link(self):
        (self.top / "link").symlink_to("onstart.sh")
        self.edit(self.top / "link")
        self.assertEqual(os.readlink(self.top / "link"), "onstart.sh")
        self.assertTrue(self.file.read_bytes().endswith(b"new"))

    @needs_root
    def test_do_not_follow_a_users_link_to_a_file_of_another(self):
        (self.top / "link").symlink_to("onstart.sh")
        os.lchown(self.top / "link", 54321, 54321)
        with self.assertRaisesRegex(Failed, "edit that by hand"):
            self.edit(self.top / "link")

    def test_reach_all_hard_links(self):
        os.link(self.file, self.top / "other")
        self.edit()
        self.assertTrue(self.file.samefile(self.top / "other"))
        self.assertTrue(self.file.read_bytes().endswith(b"new"))

    def test_do_not_disturb_a_shell_that_runs_the_file(self):
        for is_linked in (False, True):
            self.file.write_text("#!/bin/bash\necho one\nhead -n 1 >/dev/null\necho two\n")
            if is_linked:
                (self.top / "far").mkdir()
                os.link(self.file, self.top / "far/other")
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
            with subprocess.Popen(["bash", self.path], stderr=subprocess.STDOUT, **pipes) as shell:
                shell.stdout.readline()
                start_scripts.add(self.path, BLOCK)
                self.assertEqual(shell.communicate("\n")[0], "two\n")
            self.assertTrue(start_scripts.has_block(self.path, BLOCK))
        self.assertTrue(self.file.samefile(self.top / "far/other"))

    def test_of_a_mounted_file_are_made_in_place(self):
        inode = self.file.stat().st_ino
        with mock.patch("os.replace", side_effect=OSError(16, "Device or resource busy")):
            with open(self.file), self.assertRaisesRegex(Failed, "is reading it; end that"):
                self.edit()
            self.edit()
        self.assertEqual((self.file.stat().st_ino, os.listdir(self.top)), (inode, ["onstart.sh"]))
        self.assertTrue(self.file.read_bytes().endswith(b"old new"))

    def test_a_replaced_file_comes_back_as_a_hard_link(self):
        os.link(self.file, self.top / "other")
        files.put(self.path, "ours")
        self.assertTrue((self.top / "other").read_bytes().endswith(b"old"))
        files.put_back(self.path)
        self.assertTrue(self.file.samefile(self.top / "other"))
        self.assertEqual(self.file.stat().st_nlink, 2)


class StartScripts(InFolder):
    def test_are_as_before_without_our_blocks(self):
        texts = (b"", b"#!/bin/sh", b"#!/bin/sh\n", b"exit", b"#!/bin/bash\r\n# \xff\r\nexec x")
        for text in texts:
            for order in ((BLOCK, KEYS), (KEYS, BLOCK)):
                self.file.write_bytes(text)
                for block in (BLOCK, KEYS):
                    start_scripts.add(self.path, block)
                self.assertTrue(all(start_scripts.has_block(self.path, one) for one in order))
                self.assertTrue(all(start_scripts.remove(self.path, one) for one in order))
                self.assertEqual(self.file.read_bytes(), text)

    def test_get_the_block_moved_before_a_later_exit_or_exec(self):
        for line in ("exit 0\n", "exec sleep infinity\n"):
            self.file.write_text(f"#!/bin/sh\n{line}{BLOCK}")
            self.assertFalse(start_scripts.has_block(self.path, BLOCK))
            start_scripts.add(self.path, BLOCK)
            self.assertEqual(self.file.read_text(), f"#!/bin/sh\n{BLOCK}{line}")

    def test_that_we_made_stay_only_if_their_owner_added_to_them(self):
        for added in ("", "jupyter lab\n"):
            start_scripts.add(self.path, BLOCK)
            self.file.write_text(self.file.read_text() + added)
            start_scripts.remove(self.path, BLOCK)
            self.assertEqual(files.text_of(self.path), added and "#!/bin/sh\n" + added)
            self.assertNotIn(self.path, state.load()["originals"])

    def test_in_another_language_get_no_block(self):
        kinds = {"#!/usr/bin/env python3\n": None, "\x7fELF\0": None}
        kinds.update({"#!/usr/bin/env bash\n": self.path, "#! /bin/sh -e\n": self.path})
        with mock.patch.object(service_own, "START_SCRIPTS", [self.path]):
            for text, chosen in kinds.items():
                self.file.write_text(text)
                self.assertEqual(service_own.start_script(self.path), chosen)

    def test_behind_a_dead_link_are_named(self):
        self.file.symlink_to("nowhere")
        with self.assertRaisesRegex(Failed, "is a link to nowhere, which is missing"):
            start_scripts.add(self.path, BLOCK)


class Takeover(InFolder):
    def test_leaves_a_script_that_does_the_rest_of_its_work(self):
        old = "echo ./p2p_orchestrator.py"
        for middle in (
            old,
            f"if true; then\n  {old}\nfi",
            f"{old} \\\n  --port 1",
            f"nohup \\\n  {old}",
            f"false &&\n  {old}",
            f"start() {{\n  {old}\n}}\nstart",
            f"while false; do\n  {old}\ndone",
            f"if ! grep -q p2p_orchestrator /dev/null; then\n  {old}\nfi",
        ):
            text = f"set -e\necho first\n{middle}\necho last"
            self.file.write_text(text)
            self.take_over("starter")
            said = subprocess.run(["bash", self.path], capture_output=True, text=True, check=False)
            self.assertEqual(said.stdout + said.stderr, "first\nlast\n", middle)
            competitors.give_back()
            self.assertEqual(self.file.read_text(), text)

    @needs_root
    def test_keeps_the_other_bytes_and_the_group_of_a_crontab(self):
        text = b"# \xe9\n@reboot /x/p2p_keepalive.sh\n0 1 * * * backup\n"
        self.file.write_bytes(text)
        os.chown(self.file, 1, 54322)
        before = identity(self.file)
        self.take_over("cron")
        commented = text.replace(b"@", old_lines.COMMENT.encode() + b"@")
        self.assertEqual((self.file.read_bytes(), identity(self.file)), (commented, before))
        competitors.give_back()
        self.assertEqual((self.file.read_bytes(), identity(self.file)), (text, before))

    def take_over(self, kind):
        with mock.patch.object(competitors, "find", lambda: competitors.lines(kind, [self.path])):
            self.assertIsNotNone(competitors.take_over())
            self.assertIsNone(competitors.take_over())
