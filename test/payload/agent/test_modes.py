"""Volumes that refuse more than modes. The tests with bindfs cannot imitate these."""

import errno
import os
import tempfile
import unittest
from unittest import mock

from private import ROOT

# isort: split
from agent import state
from agent.daemon import doubled
from agent.journal import Failed
from agent.machine import volume
from agent.system import files


def refusing(name, number):
    return mock.patch.object(os, name, side_effect=OSError(number, os.strerror(number)))


class Volume(unittest.TestCase):
    def setUp(self):
        self.addCleanup(state.save, state.load())
        self.top = tempfile.mkdtemp(dir=ROOT)

    def test_without_hard_links_gives_its_top_folder_to_one_node(self):
        with refusing("link", errno.EOPNOTSUPP):
            folders = [volume.take(self.top, node) for node in ("c1", "c2", "c1")]
        self.assertEqual(folders, [self.top, self.top + "/nodes/c2", self.top])

    def test_without_symbolic_links_is_named(self):
        with refusing("symlink", errno.EPERM), self.assertRaisesRegex(Failed, "move the checkout"):
            doubled.converge(self.top, "root")

    def test_that_squashes_root_is_named(self):
        with refusing("open", errno.EACCES), self.assertRaisesRegex(OSError, "no_root_squash"):
            files.write(self.top + "/file", b"")

    def test_that_fails_is_not_taken_for_one_that_ignores_modes(self):
        with refusing("chmod", errno.EIO), self.assertRaises(OSError):
            files.write(self.top + "/file", b"")
        self.assertEqual(os.listdir(self.top), [])
