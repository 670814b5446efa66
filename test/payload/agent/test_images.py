"""The interpreter and the library path of a container's image, and what a restart forgets."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from private import ROOT, needs_root

# isort: split
from agent.journal import Run
from agent.machine import machine
from agent.paths import BASE, STATE, VENV
from agent.python import image, runtime, runtime_build
from agent.system import files
from agent.upkeep import upkeep

DRIVER, TOOLKIT = "/usr/local/nvidia/lib64", "/usr/local/cuda/lib64"
START = {"HOSTNAME": "c1", "CUDA_VERSION": "12.8", "LD_LIBRARY_PATH": f"{DRIVER}:{TOOLKIT}"}


class Host(unittest.TestCase):
    def setUp(self):
        files.remove_tree(BASE)
        os.makedirs(STATE)
        self.addCleanup(os.makedirs, STATE)
        self.addCleanup(files.remove_tree, BASE)

    def patch(self, *arguments):
        patch = mock.patch.object(*arguments)
        patch.start()
        self.addCleanup(patch.stop)


@unittest.skipUnless(sys.platform == "linux", "needs /proc")
class Libraries(Host):
    def boot(self, program, start=START):
        """Starts the image's program and its first process. The login has the latter's path."""
        pids = []
        for variables in program, start:
            process = subprocess.Popen(
                ["/bin/cat"], env=variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE
            )
            self.addCleanup(process.communicate)
            os.write(process.stdin.fileno(), b"x")
            os.read(process.stdout.fileno(), 1)
            pids.append(process.pid)
        self.patch(image, "container_processes", lambda: pids)
        self.patch(image, "FILES", ())
        self.patch(os, "environ", {"LD_LIBRARY_PATH": start["LD_LIBRARY_PATH"]})
        return image.environment().get("LD_LIBRARY_PATH")

    def test_a_folder_that_the_boot_scripts_remove_stays_out(self):
        self.assertEqual(
            self.boot({**START, "LD_LIBRARY_PATH": f"/new:{DRIVER}"}), f"/new:{DRIVER}"
        )
        self.assertIsNone(self.boot({"CUDA_VERSION": "12.8"}))

    def test_a_program_with_a_clean_or_unreadable_environment_removes_nothing(self):
        for program in {}, {"PATH": "/usr/bin"}, {"HOSTNAME": "c1"}:
            self.assertEqual(self.boot(program), f"{DRIVER}:{TOOLKIT}")
        without_cuda = {"HOSTNAME": "c1", "LD_LIBRARY_PATH": "/a"}
        self.assertEqual(self.boot({"PATH": "/usr/bin"}, without_cuda), "/a")

    def test_a_recorded_folder_that_the_image_removes_is_no_reason_to_restart(self):
        for program in {**START, "LD_LIBRARY_PATH": DRIVER}, {"CUDA_VERSION": "12.8"}:
            self.boot(program)
            wanted = runtime.Wanted({"interpreter": "/python", "container": True}, ROOT)
            for path, count in (f"{DRIVER}:{TOOLKIT}", 0), (f"{DRIVER}:{TOOLKIT}:/gone", 1):
                record = {"environment": {**wanted.environment, "LD_LIBRARY_PATH": path}}
                self.assertEqual(len(runtime.variable_changes(wanted, record)), count)


@needs_root
@unittest.skipUnless(sys.version_info >= (3, 10), "the daemon needs 3.10")
class Interpreters(Host):
    """As in RunPod's images, `python` comes first in PATH and is not the system's `python3`."""

    def setUp(self):
        super().setUp()
        top = tempfile.mkdtemp(dir=ROOT)
        self.system, self.other = f"{top}/system", f"{top}/other"
        for prefix in self.system, self.other:
            subprocess.run([sys.executable, "-m", "venv", "--without-pip", prefix], check=True)
        self.python, self.python3 = f"{top}/python", f"{self.system}/bin/python3"
        Path(self.python).write_text(f'#!/bin/sh\nexec {self.other}/bin/python "$@"\n')
        os.chmod(self.python, 0o755)
        self.patch(image, "environment", lambda: {"PATH": f"{top}:{self.system}/bin"})

    def add_torch(self, prefix):
        Path(files.matching(prefix + "/lib/*/site-packages")[0], "torch.py").touch()

    def wanted(self, **more):
        spec = {"interpreter": "python3", "container": True, "user": "root", **more}
        return runtime.Wanted(spec, ROOT)

    def install(self, interpreter):
        runtime_build.ensure_venv(self.wanted(interpreter=interpreter), None)

    def test_a_new_host_takes_python_if_only_that_has_torch(self):
        self.assertEqual(self.wanted().interpreter, self.python3)
        self.add_torch(self.other)
        self.assertEqual(self.wanted().interpreter, self.python)
        self.assertEqual(self.wanted(interpreter=self.python3).interpreter, self.python3)
        self.add_torch(self.system)
        self.assertEqual(self.wanted().interpreter, self.python3)

    def test_a_python_that_is_too_old_is_not_taken_for_its_torch(self):
        self.add_torch(self.other)
        site = files.matching(self.other + "/lib/*/site-packages")[0]
        Path(site, "old.pth").write_text("import sys; sys.version_info = (3, 9, 0)\n")
        self.assertEqual(self.wanted().interpreter, self.python3)

    def test_only_a_host_that_should_train_and_cannot_changes_its_interpreter(self):
        self.install(self.python3)
        self.assertEqual(self.wanted(trains=True).interpreter, self.python3)
        self.add_torch(self.other)
        self.assertEqual(self.wanted().interpreter, self.python3)
        self.assertEqual(self.wanted(trains=True).interpreter, self.python)
        self.add_torch(VENV)
        self.assertEqual(self.wanted(trains=True).interpreter, self.python3)

    def test_a_host_stays_on_python_when_python3_gets_torch_too(self):
        self.add_torch(self.other)
        self.install(self.python)
        self.add_torch(self.system)
        self.assertEqual(self.wanted(trains=True).interpreter, self.python)


@needs_root
class Restarts(Host):
    def start(self, ticks):
        """Gives process 1 another start time under the same boot ID, as Docker does."""
        stat = "1 (init (a) b) S" + " 0" * 18 + f" {ticks} 7 7"
        self.patch(machine, "read", {machine.BOOT_ID: "same", "/proc/1/stat": stat}.get)

    def test_a_refused_score_is_tried_again_after_the_containers_restart(self):
        facts = {"services": {}, "service": {"pid": 5}, "bootId": "same"}
        self.patch(upkeep, "wrong_job_scores", lambda: {5: ("daemon", 500)})
        self.patch(upkeep, "oom", mock.Mock(set_family_score=lambda *_: False, SERVICES=()))
        self.start(100)
        upkeep.repair_scores(Run("prepare", "c1"))
        self.assertEqual(upkeep.score_changes(facts), [])
        self.start(200)
        self.assertEqual(len(upkeep.score_changes(facts)), 1)


if __name__ == "__main__":
    unittest.main()
