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

MEGABYTES = {"/": (3, 2000), "/data": (90_000, 100_000)}


def statvfs(mount):
    free, total = MEGABYTES[mount]
    return SimpleNamespace(f_frsize=10**6, f_bavail=free, f_blocks=total)


def error_after(number):
    def write():
        raise OSError(number, os.strerror(number))

    run = Run("prepare", "h1")
    with mock.patch("os.statvfs", statvfs), mock.patch("os.path.ismount", MEGABYTES.__contains__):
        main.guard(run, lambda run, _: run.step("venv", write), {"aiServicePath": "/data/r"})
        main.guard(run, lambda *_: None, {})
    return run.verdict()["error"]


class FullDisk(unittest.TestCase):
    def test_each_disk_is_named_once_with_its_folders(self):
        self.assertRegex(
            error_after(errno.ENOSPC),
            r"^venv: [^(]* \(/ has 3 of 2,000 MB free, for \S+/ringrift-p2p and /var; "
            r"/data has 90,000 of 100,000 MB free, for /data/r\)$",
        )

    def test_another_error_stays_as_it_is(self):
        self.assertEqual(error_after(errno.EACCES), "venv: [Errno 13] Permission denied")
