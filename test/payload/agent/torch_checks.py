"""Which torch a host gets, with the real pip and an index of tiny wheels on the loopback."""

import json
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock
from urllib.parse import unquote

from build_checks import IMPORTS, NUMPY, TORCH, Host
from private import PAYLOAD, ROOT

# isort: split
from agent import state
from agent.facts import torch_forecast
from agent.journal import Run
from agent.machine import gpu
from agent.paths import BASE, NEXT_VENV, PYTHON, VENV, VENV_RECORD
from agent.python import runtime, runtime_build, runtime_switch, torch_gpu
from agent.python.torch_result import Fault
from agent.switch import switch_undo
from agent.system import files

LIST = ("torch>=2.0,<2.16", "numpy>=1.21")
RTX_4090, RTX_5090 = ("NVIDIA GeForce RTX 4090", 89), ("NVIDIA GeForce RTX 5090", 120)
REPLACED = {"what": "torch", "want": "a build that runs the GPU", "is": "2.1.0"}
ASK_DRIVER = torch_gpu.ask_driver
RELEASE_0_15 = "7ff4c2518"
# This script lets that release's agent build a venv and check its torch.
AS_RELEASE = """
import json, sys
payload, root, spec, driver = sys.argv[1:]
sys.path.insert(0, payload)
from agent import paths
for name, value in list(vars(paths).items()):
    if isinstance(value, str) and value.startswith(("/opt/", "/var/", "/etc/")):
        setattr(paths, name, root + value)
from agent.journal import Run
from agent.python import runtime, runtime_build, runtime_switch, torch_download, torch_gpu
runtime.image.environment, torch_download.NEEDED_BYTES = dict, 0
torch_gpu.ask_driver = lambda: (driver, False)
run = Run("prepare", "n1")
runtime_build.converge(run, json.loads(spec), root, None, lambda _: False)
if runtime_switch.is_pending():
    runtime_build.switch_now()
sys.exit(run.error)
"""


@unittest.skipUnless(os.uname().machine == "x86_64", "needs x86-64")
class Rental(Host):
    """Its image has torch 2.1.0, and the index has 2.9.1 and 2.10.0."""

    def setUp(self):
        super().setUp()
        self.use_card(RTX_5090)
        self.put_into_image("numpy", "1.26.0", NUMPY.format("1.26.0"))
        self.put_into_image("torch", "2.1.0", self.torch("12.1", 80, 86, 90))
        for version in "2.9.1", "2.10.0":
            self.serve("a", "torch", version, self.torch("12.8", 80, 86, 90, 120), ["sympy"])
        self.serve("a", "sympy", "1.14", "BUILD = 'sympy'")
        self.serve("a", "tqdm", "4")
        state.update(good="digest")

    def use_card(self, card):
        self.card = card
        Path(BASE, "capability").write_text(str(card[1]))

    def torch(self, cuda, *code):
        return TORCH.format(log=IMPORTS, cuda=cuda) + (
            f"cuda.get_arch_list = lambda: {[f'sm_{one}' for one in code]}\n"
            f"capability = int(open('{BASE}/capability').read())\n"
            "cuda.get_device_capability = lambda: divmod(capability, 10)"
        )

    def fill_disk(self, free=9):
        self.disk = mock.Mock(f_blocks=100 * 10**9, f_bavail=free * 10**9, f_frsize=1)

    def drop_image_torch(self):
        for path in files.matching(self.site + "/torch*"):
            files.remove_tree(path)

    def probe(self, *lines):
        """Returns the venv's drift and the download that a probe foresees. It imports no torch."""
        self.spec["requirements"] = {"list": lines or LIST}
        request = {"python": self.spec, "user": "root", "aiServicePath": ROOT, "manager": None}
        before = files.read(IMPORTS)
        jobs = torch_forecast.forecast(runtime.fact(request), request, self.driver)
        self.assertEqual(files.read(IMPORTS), before)
        return jobs["changes"], jobs["torchDownload"]

    def fetched(self):
        """Returns the versions of torch that were downloaded since the last call."""
        found = re.findall(r"/torch-([^-]+)-", unquote(" ".join(self.server.asked)))
        self.server.asked.clear()
        return found

    def version(self, folder=VENV):
        return torch_gpu.Torch(folder, runtime.load(folder), "root").version()

    def assert_settled(self, version, *lines):
        """Checks that the host has this torch, and that the next run leaves its venv alone."""
        self.fetched()
        self.assertEqual([self.version(), self.probe(*lines)], [version, ([], "none")])
        run = self.prepare(*(lines or LIST))
        self.assertEqual(
            [run.error, runtime_switch.is_pending(), self.fetched()], [None, False, []]
        )
        return run


class Replacing(Rental):
    def test_an_rtx_5090_gets_a_torch_for_it_as_a_new_venv(self):
        self.assertEqual(self.probe(), ([], "possible"))
        run = self.prepare(*LIST)
        self.assertEqual([run.error, run.notes, run.more.get("cannotTrain")], [None, [], None])
        self.assertEqual([self.version(), self.version(NEXT_VENV)], ["2.1.0", "2.10.0"])
        # The new venv waits for a job's end, and has taken the room.
        self.fill_disk()
        self.assertEqual([self.prepare(*LIST).error, self.fetched()], [None, ["2.10.0"]])
        runtime_build.switch_now()
        self.assertEqual(self.assert_settled("2.10.0").notes, [])

    def test_an_rtx_4090_keeps_the_image_s(self):
        self.use_card(RTX_4090)
        self.prepare(*LIST)
        self.assertEqual([self.fetched(), self.assert_settled("2.1.0").notes], [[], []])

    def test_without_room_the_torch_stays_and_releases_go_on_until_there_is_room(self):
        self.fill_disk()
        self.prepare(*LIST)
        run = self.assert_settled("2.1.0")
        said = r"RTX 5090 needs torch 2.8 to 2.10 \(CUDA 12.8\) .* 17.0 GB .* 9.0 GB are free$"
        self.assertRegex(run.notes[0], said)
        self.assertTrue(run.more["cannotTrain"])
        self.assertEqual(torch_gpu.fact("root", self.driver, ROOT)["problem"], run.notes[0])
        self.release(*LIST, "tqdm")
        self.fill_disk(free=20)
        self.assertEqual(self.probe(*LIST, "tqdm"), ([REPLACED], "due"))
        self.assertIsNone(self.prepare(*LIST, "tqdm").error)
        # That venv waits for a job's end, and has taken the room.
        self.fill_disk()
        self.assertEqual(self.probe(*LIST, "tqdm"), ([REPLACED], "none"))
        self.release(*LIST, "tqdm")
        self.assertEqual([self.fetched(), self.version()], [["2.10.0"], "2.10.0"])

    def test_a_newer_driver_brings_the_torch_that_needs_it(self):
        self.server.wheels.clear()
        self.serve("a", "torch", "2.15.0", self.torch("13.2", 120))
        self.prepare(*LIST)
        self.assertIn("to the package index", self.assert_settled("2.1.0").notes[0])
        self.driver = "580.1"
        self.assertEqual(self.probe(), ([REPLACED], "due"))
        self.release(*LIST)
        self.assert_settled("2.15.0")

    def test_an_index_that_is_down_keeps_no_release_from_the_host(self):
        self.server.cut = [path for path in self.server.wheels if "/torch-" in path]
        run = self.prepare(*LIST, "tqdm")
        self.assertEqual([run.error, run.more["cannotTrain"]], [None, True])
        self.assertRegex(run.notes[0], "^torch 2.1.0 stays for now, because pip: ")
        runtime_build.switch_now()
        self.assertEqual(self.probe(*LIST, "tqdm"), ([REPLACED], "due"))
        self.server.cut = []
        self.release(*LIST, "tqdm")
        self.assertEqual(self.version(), "2.10.0")

    def test_a_download_that_is_no_better_is_dropped_and_not_repeated(self):
        self.serve("a", "torch", "2.10.0", "raise ImportError('libcudnn.so.9 is missing')")
        self.assertRegex(self.prepare(*LIST).notes[0], "no better torch: .* libcudnn.so.9")
        self.assert_settled("2.1.0")

    def fail_switch(self, digest, is_old_healthy=True):
        """Switches to a new torch and to the release with this digest, and rolls that back."""
        self.fill_disk()
        self.prepare(*LIST)
        self.fill_disk(free=50)
        self.prepare(*LIST)
        old, new = runtime_switch.plan()
        runtime_switch.use(new)
        switch = {
            "action": "up",
            "target": {"digest": digest, "commit": None, "venv": new},
            "fallback": {"digest": "digest", "commit": None, "venv": old},
            "restarts": False,
            "services": [],
        }
        health = mock.Mock(return_value=None, side_effect=None if is_old_healthy else OSError)
        with mock.patch.multiple(
            switch_undo,
            undo=lambda *_: runtime_switch.use(old),
            switch_steps=mock.Mock(wait_for_health=health),
            team_control=mock.DEFAULT,
        ):
            switch_undo.roll_back(Run("activate", "n1"), switch, {}, None)

    def test_one_on_which_the_daemon_does_not_start_comes_with_no_later_release(self):
        self.fail_switch("digest")
        self.assert_settled("2.1.0")

    def test_it_is_not_blamed_for_another_release(self):
        self.fail_switch("other")
        self.assertEqual(self.probe(), ([REPLACED], "due"))

    def test_it_is_not_blamed_if_the_daemon_fails_without_it_too(self):
        self.fail_switch("digest", is_old_healthy=False)
        self.assertEqual(self.probe(), ([REPLACED], "due"))

    def test_it_is_not_repeated_while_a_venv_with_other_requirements_waits(self):
        self.serve("a", "torch", "2.10.0", "raise ImportError('libcudnn.so.9 is missing')")
        self.assertIsNone(self.prepare(*LIST, "tqdm").error)
        waiting = runtime_switch.identify(NEXT_VENV)
        self.assertEqual([self.fetched(), self.probe(*LIST, "tqdm")[1]], [["2.10.0"], "none"])
        self.assertIsNone(self.prepare(*LIST, "tqdm").error)
        self.assertEqual([self.fetched(), runtime_switch.id_of(NEXT_VENV)], [[], waiting])

    def test_a_gpu_that_is_hidden_on_purpose_gets_no_download(self):
        with mock.patch.object(
            torch_gpu.Torch, "variables", lambda _: {"CUDA_VISIBLE_DEVICES": ""}
        ):
            self.prepare(*LIST)
            self.assert_settled("2.1.0")


class Keeping(Rental):
    FORMER = ('torch==2.9.1; platform_machine != "aarch64"', "numpy", "tqdm")

    def setUp(self):
        super().setUp()
        self.use_card(RTX_4090)

    def assert_ours_stays(self, *lines):
        self.fetched()
        self.fill_disk()
        self.assertEqual(self.probe(*lines)[1], "none")
        self.assertIsNone(self.prepare(*lines).error)
        if runtime_switch.is_pending():
            runtime_build.switch_now()
        self.assertEqual([self.fetched(), self.build_of("sympy")], [[], "sympy"])
        self.assertEqual(self.assert_settled("2.9.1", *lines).notes, [])

    def test_our_torch_outlasts_a_new_list(self):
        self.release(*self.FORMER)
        self.assert_ours_stays(*LIST, "tqdm")
        self.assert_ours_stays(*LIST)
        self.assertEqual(files.matching(VENV + "/lib/*/site-packages/tqdm*"), [])

    def test_it_outlasts_an_index_option_also_without_an_image_s(self):
        self.drop_image_torch()
        self.release(*self.FORMER)
        self.assert_ours_stays(f"--extra-index-url {self.url}/b", *LIST)

    def test_it_outlasts_the_repair_of_another_package(self):
        self.release(*self.FORMER)
        Path(files.matching(VENV + "/lib/*/site-packages/sympy.py")[0]).write_text("")
        Path(files.matching(VENV + "/lib/*/site-packages/sympy-*/METADATA")[0]).write_text("")
        self.assert_ours_stays(*self.FORMER)

    def test_it_outlasts_a_gpu_that_is_down_while_the_image_s_import_is_slow(self):
        self.release(*self.FORMER)
        self.driver = "570.2"
        down = Fault("Error 802: system not yet initialized", "start", "12.8", 802)
        with mock.patch.object(
            torch_gpu.Torch, "run_test", lambda one: down if one.is_ours else torch_gpu.UNFINISHED
        ):
            self.assertIsNone(self.prepare(*LIST, "tqdm", "sympy").error)
        if runtime_switch.is_pending():
            runtime_build.switch_now()
        self.assertEqual(self.version(), "2.9.1")

    def test_a_package_that_requires_torch_does_not_move_it(self):
        self.serve("a", "torchvision", "0.24", "", ["torch==2.9.1"])
        self.serve("a", "torchvision", "0.25", "", ["torch==2.10.0"])
        self.release(*self.FORMER)
        self.assert_ours_stays(*LIST, "torchvision")
        step = self.prepare(*LIST, "torchvision==0.25").steps[-1]
        self.assertRegex(step["error"], "^torch 2.9.1 is not the version .* 17.0 GB")
        self.fill_disk(free=20)
        self.release(*LIST, "torchvision==0.25")
        self.assertEqual(self.version(), "2.10.0")


class Room(Rental):
    def held(self, *lines):
        self.fill_disk()
        step = self.prepare(*lines).steps[-1]
        self.assertEqual([step["status"], self.fetched()], ["held", []])
        return step["error"]

    def test_a_pin_is_held_and_the_plan_says_so(self):
        self.assertEqual(self.probe("torch==2.9.1")[1], "due")
        self.assertRegex(self.held("torch==2.9.1", "numpy"), "^torch 2.1.0 is too old .* 17.0 GB")
        self.assertEqual(self.probe("torch==2.9.1")[1], "held")

    def test_an_image_s_2_16_is_named_as_too_new(self):
        self.drop_image_torch()
        self.put_into_image("torch", "2.16.0", self.torch("13.2", 120))
        self.assertRegex(self.held(*LIST), "^torch 2.16.0 is too new for .* torch<2.16; ")

    def test_a_torch_that_only_another_package_requires_is_held(self):
        self.serve("a", "trainer", "1", "", ["torch>=2.9"])
        self.assertRegex(self.held("trainer"), "^the requirements lead to torch 2.10.0.* 17.0 GB")

    def test_a_game_that_the_daemon_deletes_meanwhile_fails_no_run(self):
        self.use_card(RTX_4090)
        self.fill_disk()
        matching = files.matching
        with mock.patch.object(
            files, "matching", lambda one: [ROOT + "/gone"] if "selfplay" in one else matching(one)
        ):
            self.assertEqual(self.probe()[1], "none")
            self.assertIsNone(self.prepare(*LIST).error)

    def test_a_build_for_the_cpu_and_a_mac_are_not_held(self):
        self.serve("a", "torch", "2.8.0+cpu", self.torch(None))
        self.driver = None
        self.drop_image_torch()
        self.fill_disk()
        self.assertIsNone(self.prepare("torch==2.8.0+cpu").error)
        self.spec["isMac"] = True
        self.assertIsNone(self.prepare(*LIST).error)
        self.assertEqual(self.fetched(), ["2.8.0+cpu", "2.10.0"])


class SlowDriver(Rental):
    def answer_after(self, seconds):
        program = Path(BASE, "nvidia-smi")
        program.write_text(f"#!/bin/sh\n/bin/sleep {seconds}\necho 'NVIDIA H100, 1, GPU-1, 570.1'")
        program.chmod(0o755)
        for patch in (
            mock.patch.multiple(gpu, FOLDERS=BASE, LOCK=BASE),
            mock.patch.multiple(torch_gpu, ask_driver=ASK_DRIVER),
        ):
            patch.start()
            self.addCleanup(patch.stop)

    def test_a_torch_without_cuda_is_held_after_a_slow_answer_and_without_one(self):
        self.use_card(RTX_4090)
        self.serve("a", "torch", "2.9.1", self.torch(None))
        self.prepare()
        self.answer_after(6)
        self.assertIn("jobs would lose the GPU", self.prepare("torch==2.9.1").error)
        with mock.patch.object(torch_gpu, "DRIVER_SECONDS", 0.2):
            self.assertIn("checked: nvidia-smi gave no", self.prepare("torch==2.9.1").error)
            self.assertIsNone(self.prepare("tqdm").error)

    def prepare_without_answer(self, *lines):
        with mock.patch.object(torch_gpu, "ask_driver", lambda: (None, True)):
            return self.prepare(*lines)

    def test_a_host_that_has_given_up_its_gpu_is_not_held_for_an_answer(self):
        self.use_card(RTX_4090)
        self.prepare()
        with mock.patch.object(
            torch_gpu.Torch, "variables", lambda _: {"CUDA_VISIBLE_DEVICES": ""}
        ):
            self.assertIsNone(self.prepare_without_answer("torch==2.9.1").error)

    def test_neither_is_one_whose_torch_could_not_use_the_gpu_anyway(self):
        self.assertIsNone(self.prepare(*LIST, "tqdm").error)
        self.assertIsNone(self.prepare_without_answer(*LIST, "tqdm").error)
        self.assertEqual([runtime_switch.is_pending(), self.version(NEXT_VENV)], [True, "2.10.0"])

    def test_a_known_fault_is_still_reported(self):
        problem = self.prepare().notes[0]
        self.answer_after(6)
        with mock.patch.object(torch_gpu, "DRIVER_SECONDS", 0.2):
            run = self.prepare()
        self.assertEqual([run.notes, run.more["cannotTrain"]], [[problem], True])
        self.assertEqual(torch_gpu.fact("root", None)["problem"], problem)


class Upgrade(Rental):
    def install_with_0_15(self, *lines):
        git = ["git", "-C", PAYLOAD + "/..", "archive", RELEASE_0_15, "payload"]
        archive = subprocess.run(git, capture_output=True)
        if archive.returncode:
            self.skipTest("needs the project's history")
        subprocess.run(["tar", "-xC", BASE], input=archive.stdout, check=True)
        spec = json.dumps(dict(self.spec, requirements={"list": lines}))
        command = [sys.executable, "-Bc", AS_RELEASE, BASE + "/payload", ROOT, spec, self.driver]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    def test_no_venv_whose_torch_works_is_built_again(self):
        for card, lines, version in (
            (RTX_4090, LIST, "2.1.0"),
            (RTX_5090, Keeping.FORMER, "2.9.1"),
        ):
            with self.subTest(version):
                self.setUp()
                self.use_card(card)
                self.install_with_0_15(*lines)
                before = files.read(VENV + VENV_RECORD), os.lstat(PYTHON)
                run = self.assert_settled(version, *lines)
                self.assertEqual([one for one in run.steps if one["status"] != "ok"], [])
                self.assertEqual((files.read(VENV + VENV_RECORD), os.lstat(PYTHON)), before)
                self.assertEqual([run.notes, self.probe(*lines)], [[], ([], "none")])

    def test_the_first_plan_names_the_torch_for_an_rtx_5090(self):
        self.install_with_0_15(*LIST)
        self.assertEqual(self.probe(), ([REPLACED], "due"))
        self.release(*LIST)
        self.assert_settled("2.10.0")


if __name__ == "__main__":
    unittest.main()
