"""The exporter goes on while a mount hangs."""

import pathlib
import sys
import unittest
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "payload"))

from exporter import exporter


class HungMount(unittest.TestCase):
    def test_is_reported_and_keeps_the_exporter_out_of_the_daemon_s_folders(self):
        def samples(problems):
            with mock.patch.object(exporter.round_watch, "copies", return_value=["copies"]) as read:
                one = exporter.Exporter()
            one.jobs = [job for job in one.jobs if job[2] in (one.storage.look, read)]
            check = one.storage.check
            check.result = {"disk": [], "storage": problems}
            with mock.patch.object(check, "run", return_value=check.result):
                return one.look()

        self.assertEqual(samples([]), ["copies"])
        self.assertEqual(
            samples([{"mount": "/data", "cause": "hung"}]),
            [("p2p_disk_problem", {"cause": "hung", "path": "/data"}, 1)],
        )
