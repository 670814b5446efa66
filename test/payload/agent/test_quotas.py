"""The quotas of a rented container, which neither `df` nor the number of cores shows."""

import errno
import os
import pathlib
import tempfile
import unittest
from unittest import mock

from private import ROOT

from agent.facts import cpu_quota, storage
from agent.system import mounts, write_check


class Volume(unittest.TestCase):
    def setUp(self):
        self.service, self.marks = (tempfile.mkdtemp(dir=ROOT) for _ in range(2))
        for name in ("data", "models"):
            os.mkdir(f"{self.service}/{name}")

    def write(self, code=None, call="os.fsync"):
        with mock.patch(call, side_effect=code and OSError(code, "")) as tried:
            write_check.check(self.service, storage.SERVICE_FOLDERS, self.marks)
        self.assertEqual(os.listdir(self.service + "/data"), [])
        return tried.call_count

    def causes(self):
        with mock.patch.object(write_check, "MARKS", self.marks):
            return [one["cause"] for one in storage.Check().run(self.service)["storage"]]

    def test_a_refusal_is_named_until_a_write_succeeds(self):
        for code, call, causes in [
            (errno.EDQUOT, "os.fsync", ["over-quota"]),
            (errno.ENOSPC, "os.fsync", ["full"]),
            (errno.EDQUOT, "os.open", ["over-quota"]),
            (None, "os.fsync", []),
        ]:
            self.assertEqual((self.write(code, call), self.causes()), (1, causes))

    def test_a_disk_that_was_plainly_full_is_in_order_as_soon_as_it_has_room(self):
        full = os.statvfs_result((4096, 4096, 10**6, 0, 0, 1000, 900, 900, 0, 255))
        with mock.patch("os.statvfs", return_value=full):
            self.write(errno.ENOSPC)
            self.assertEqual(set(self.causes()), {"full"})
        self.assertEqual(self.causes(), [])

    def test_a_refusal_counts_only_while_it_is_renewed(self):
        self.write(errno.EDQUOT)
        for mark in os.scandir(self.marks):
            os.utime(mark, (0, 1000))
        self.assertEqual(self.causes(), [])
        self.write(errno.EDQUOT)
        self.assertEqual(self.causes(), ["over-quota"])

    def test_an_exempt_folder_gets_no_write(self):
        pathlib.Path(self.marks, "exempt").write_text(self.service)
        with mock.patch.object(mounts, "EXEMPT", self.marks + "/exempt"):
            self.assertEqual(self.write(), 0)


class Cpu(unittest.TestCase):
    def test_the_lowest_quota_counts_in_both_versions_of_control_groups(self):
        period = {"cpu/cpu.cfs_period_us": "100000"}
        for groups, texts, cores in [
            (["0::/"], {"cpu.max": "1360000 100000"}, 13.6),
            (["0::/"], {"cpu.max": "max 100000"}, None),
            (["0::/a/b"], {"a/cpu.max": "100000 50000", "a/b/cpu.max": "400000 100000"}, 2),
            (["3:cpu,cpuacct:/docker/1", "0::/"], {**period, "cpu/cpu.cfs_quota_us": "50000"}, 0.5),
            (["3:cpu:/"], {**period, "cpu/cpu.cfs_quota_us": "-1"}, None),
            ([], {}, None),
        ]:
            top = pathlib.Path(tempfile.mkdtemp(dir=ROOT))
            for name, text in texts.items():
                (top / name).parent.mkdir(parents=True, exist_ok=True)
                (top / name).write_text(text + "\n")
            with mock.patch.object(cpu_quota, "CGROUPS", str(top)):
                self.assertEqual(cpu_quota.lowest(groups), cores, texts)
