"""A run that lacks space says which disks it writes to, and how large they are."""

import errno
import os
import unittest
from types import SimpleNamespace
from unittest import mock

import private  # noqa: F401

# isort: split
from agent import main
from agent.journal import Run
from agent.paths import BASE

MEBIBYTES = {BASE: (3, 2000), "/data/r": (90_000, 100_000)}


def statvfs(folder):
    free, total = MEBIBYTES[folder]
    return SimpleNamespace(f_frsize=1 << 20, f_bavail=free, f_blocks=total)


def error_after(number):
    def write():
        raise OSError(number, os.strerror(number))

    run = Run("prepare", "h1")
    with mock.patch("os.statvfs", statvfs), mock.patch("os.path.isdir", MEBIBYTES.__contains__):
        main.guard(run, lambda run, _: run.step("venv", write), {"aiServicePath": "/data/r"})
        main.guard(run, lambda *_: None, {})
    return run.verdict()["error"]


class FullDisk(unittest.TestCase):
    def test_each_disk_is_named_once_with_its_size(self):
        self.assertEqual(
            error_after(errno.ENOSPC),
            f"venv: [Errno 28] No space left on device; the disk of {BASE} has 3 of 2000 MiB free; "
            "the disk of /data/r has 90000 of 100000 MiB free",
        )

    def test_another_error_stays_as_it_is(self):
        self.assertEqual(error_after(errno.EACCES), "venv: [Errno 13] Permission denied")
