"""How the folders of a host are judged. Real mounts are made in a namespace of the test's own."""

import json
import os
import subprocess
import sys
import tempfile
import unittest

import private

from agent.facts import storage

# The mount has no program behind it, so every call waits until its descriptor is closed.
PROGRAM = """
import ctypes, json, os, sys
sys.path.insert(0, sys.argv[1])
from agent.facts import storage
from agent.system import mounts
mounts.FSTAB, mounts.EXEMPT, storage.ANSWER_SECONDS = "fstab", "exempt", 2
storage.archives.STORAGE_PATHS = "storage-paths"
mounts.VOLUMES = os.path.abspath("Volumes") if os.path.isdir("Volumes") else None
if os.path.isdir("hung"):
    fuse = os.open("/dev/fuse", os.O_RDWR)
    options = b"fd=%d,rootmode=40000,user_id=0,group_id=0" % fuse
    assert ctypes.CDLL(None).mount(b"none", b"hung", b"fuse", 0, options) == 0
print(json.dumps(storage.Check().run(os.path.abspath("ai"))))
"""


def can_mount():
    return subprocess.run("unshare --mount true", shell=True, capture_output=True).returncode == 0


class Causes(unittest.TestCase):
    def test_follow_from_what_the_file_system_reports(self):
        def cause(blocks=(9000, 8000), inodes=(50_000, 4000), flags=0, options=()):
            usage = (4096, 4096, *blocks, blocks[1], *inodes, inodes[1], flags, 255)
            return storage.cause_of(os.statvfs_result(usage), list(options))

        self.assertEqual([cause(), cause((0, 0), (0, 0)), cause((1 << 30, 1 << 15))], [None] * 3)
        self.assertEqual(
            {cause(flags=os.ST_RDONLY), cause(options=["emergency_ro"])}, {"read-only"}
        )
        # CephFS reports -1 free inodes.
        self.assertEqual(
            [cause(inodes=(52_000, -1)), cause((9000, -1)), cause((-1, -1))], [None] * 3
        )
        self.assertEqual([cause((9000, 10)), cause(inodes=(50_000, 99))], ["full", "no-inodes"])


@unittest.skipUnless(can_mount(), "needs root")
class Mounts(unittest.TestCase):
    def problems(self, setup):
        """Runs a script beside the ai-service folder `ai`, and returns the causes by mount."""
        with tempfile.TemporaryDirectory() as folder:
            script = f'mount -t tmpfs none "$PWD"; cd "$PWD"; mkdir ai; {setup}; exec "$@"'
            program = [sys.executable, "-Bc", PROGRAM, private.PAYLOAD]
            argv = ["unshare", "--mount", "sh", "-ec", script, "sh", *program]
            found = json.loads(subprocess.check_output(argv, cwd=folder, timeout=100))
        self.disks = {os.path.relpath(one["path"], folder): one for one in found["disk"]}
        return {
            os.path.relpath(one["mount"], folder): "archive" if "isArchive" in one else one["cause"]
            for one in found["storage"]
        }

    def test_a_mac_waits_only_for_the_volumes_that_its_programs_work_in(self):
        setup = """V=$PWD/Volumes; mkdir -p $V/Here $V/Stale/games ai/data/selfplay/a
            mount -t tmpfs none $V/Here; ln -s $V/Here ai/logs; ln -s / $V/System
            ln -s "$V/My Models/m" ai/models; ln -s $V/Stale/games ai/data/games
            ln -s $V/Deep/gpu ai/data/selfplay/a/gpu; ln -s $V/Old ai/data/archive
            printf "$V/%s/x\\n" Named Here System Stale Optional > storage-paths
            echo $V/Optional > exempt"""
        needed = {f"Volumes/{name}": "unmounted" for name in ("My Models", "Stale")}
        archives = {f"Volumes/{name}": "archive" for name in ("Deep", "Old", "Named")}
        self.assertEqual(self.problems(setup), {**needed, **archives})

    def test_linux_names_a_declared_mount_of_a_deeper_link_or_of_storage_paths(self):
        setup = """mkdir -p ai/data/selfplay; ln -s $PWD/deep/x ai/data/selfplay/gpu
            ln -s $PWD/near/x ai/data/archive; echo $PWD/named/x > storage-paths
            printf "none $PWD/%s tmpfs nofail\\n" deep near named other > fstab"""
        causes = {"near": "unmounted", "deep": "archive", "named": "archive"}
        self.assertEqual(self.problems(setup), causes)

    def test_a_folder_that_is_not_made_yet_and_a_read_only_archive_are_no_problem(self):
        self.assertEqual(self.problems("rmdir ai"), {})
        archive = "mkdir -p ai/data/archive; mount -t tmpfs -o ro none ai/data/archive"
        self.assertEqual(self.problems(archive), {})

    def test_each_mount_is_named_once_also_behind_a_link(self):
        setup = """mkdir -p ai/data/games ai/logs 'the disk'; mount --bind -o ro ai/data ai/data
            mount -t tmpfs -o size=4k none 'the disk'; mkdir 'the disk/m'; echo > 'the disk/file'
            ln -s '../the disk/m' ai/models; mount -t tmpfs -o nr_inodes=1 none ai/logs"""
        causes = {"ai/data": "read-only", "the disk": "full", "ai/logs": "no-inodes"}
        self.assertEqual(self.problems(setup), causes)
        self.assertEqual(self.disks["ai/models"]["totalBytes"], 4096)
        self.assertTrue(self.disks["ai/logs"]["refusesFiles"])

    def test_a_declared_mount_and_the_target_of_a_link_have_to_be_there(self):
        setup = """ln -s ../volume/data ai/data; ln -s ../drive ai/models
            for name in volume other; do echo "none $PWD/$name tmpfs defaults"; done > fstab"""
        self.assertEqual(self.problems(setup), {"volume": "unmounted", "drive": "unmounted"})

    def test_a_folder_is_exempt_by_its_own_path_or_by_its_mount_and_no_other_with_it(self):
        setup = """mkdir ai/data ai/logs shared; ln -s ../shared ai/models
            for name in shared ai/logs; do mount -t tmpfs -o ro none $name; done
            ln -s ../../cold/2025 ai/data/archive; echo "none $PWD/cold tmpfs nofail" > fstab"""
        self.assertEqual(set(self.problems(setup)), {"shared", "cold", "ai/logs"})
        for names in ("shared/ cold ai/log", "ai/models ai/data/archive"):
            exempt = f'{setup}; printf "$PWD/%s\\n" {names} > exempt'
            self.assertEqual(self.problems(exempt), {"ai/logs": "read-only"})

    @unittest.skipUnless(os.access("/dev/fuse", os.W_OK), "needs FUSE")
    def test_a_hung_mount_is_named_and_hides_no_other_problem(self):
        setup = "mkdir hung ai/logs; ln -s ../hung/data ai/data; mount -t tmpfs -o ro none ai/logs"
        self.assertEqual(self.problems(setup), {"hung": "hung", "ai/logs": "read-only"})
