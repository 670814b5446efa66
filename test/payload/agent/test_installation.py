"""Whose installation a machine has, and which checkout."""

import os
import shutil
import unittest
from unittest import mock

from private import ROOT

from agent import journal, main, state
from agent.facts import installation
from agent.machine import machine
from agent.phases import absent

MOUNTS = """\
1 0 0:1 / / rw - overlay overlay rw
2 1 0:2 / /workspace rw shared:1 - nfs4 10.0.0.2:/export/team rw
3 1 0:3 /team /mnt/my\\040volume rw - nfs4 files.example:/export rw
4 2 8:1 / /workspace/scratch rw - ext4 /dev/sdb rw
5 1 0:4 /volumes/a /pod rw - fuse mfs#eu.example:9421 rw
"""


class Removal(unittest.TestCase):
    def installed(self, release, last_run):
        state.update(lastRun={"node": last_run})
        self.addCleanup(state.update, lastRun=None, machine={})
        return mock.patch.object(installation, "release_node", lambda: release)

    def test_is_refused_under_another_name(self):
        with self.installed("new", "new"), mock.patch.object(absent, "absent") as remove:
            with self.assertRaisesRegex(journal.Failed, "belongs to new, not to old"):
                main.leave(mock.Mock(node="old"), {})
            remove.assert_not_called()

    def test_is_allowed_under_both_names_of_an_unfinished_rename(self):
        with self.installed("old", "new"):
            self.assertEqual(installation.nodes(), ["old", "new"])
            absent.check_owner("old")
            absent.check_owner("new")

    def test_is_allowed_where_nothing_is_known_and_on_a_copied_disk(self):
        with self.installed(None, None):
            absent.check_owner("h1")
        with self.installed("h1", "h1"), mock.patch.object(machine, "ids", lambda: {"id": "b"}):
            state.update(machine={"id": "a"})
            absent.check_owner("copy")


class Checkout(unittest.TestCase):
    def test_place_on_the_file_server(self):
        for path, place in (
            ("/workspace/ring", "export/team/ring"),
            ("/mnt/my volume/ring", "export/team/ring"),
            ("/pod/ring", "volumes/a/ring"),
            ("/workspace/scratch/ring", None),
            ("/workspace2/ring", None),
        ):
            self.assertEqual(installation.exported_path(path, MOUNTS), place, path)

    def test_is_the_same_by_a_link_and_not_as_a_copy(self):
        first, link, copy = (f"{ROOT}/checkout-{name}" for name in ("first", "link", "copy"))
        os.mkdir(first)
        os.symlink(first, link)
        shutil.copytree(first, copy)
        look = installation.checkout
        self.assertEqual(look(first), look(link))
        self.assertEqual(look(first + "/new"), look(link + "/new"))
        self.assertNotEqual(look(first + "/new"), look(first + "/other"))
        self.assertNotEqual(look(first), look(copy))

    def test_kernel_is_the_same_for_containers_with_boot_ids_of_their_own(self):
        mounts = f"6 1 0:5 /id {installation.machine.BOOT_ID} ro - tmpfs tmpfs rw\n"
        with mock.patch.object(installation.machine, "boot_id", side_effect=["a", "b"]):
            self.assertEqual(installation.kernel(mounts), installation.kernel(mounts))

    def test_has_another_disk_on_another_machine_of_the_same_image(self):
        def on(boot):
            with mock.patch.object(installation.machine, "boot_id", lambda: boot):
                return installation.fact("/")

        with mock.patch.object(installation.files, "text_of", return_value=""):
            one, other = on("a"), on("b")
        self.assertNotEqual(one["checkout"]["disk"], other["checkout"]["disk"])
        self.assertNotEqual(one["machine"], other["machine"])
