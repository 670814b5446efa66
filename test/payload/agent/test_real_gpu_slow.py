"""
The checks of the GPU and of torch, against this machine's own. It needs only Python with torch:
    cd test/payload/agent && python3 -B -m unittest -v test_real_gpu_slow
"""

import importlib.util
import json
import os
import shutil
import subprocess
import sys
import unittest
from unittest import mock

from private import ROOT, needs_root

# isort: split
from agent import state
from agent.journal import Run
from agent.machine import gpu
from agent.paths import BASE, STATE, VENV
from agent.python import runtime, runtime_build, torch_builds, torch_gpu, torch_result
from agent.system import files

SMI = shutil.which("nvidia-smi", path=gpu.FOLDERS)
needs_gpu = unittest.skipUnless(SMI, "needs an NVIDIA GPU")
needs_torch = unittest.skipUnless(importlib.util.find_spec("torch"), "needs torch")
STUBS = "/usr/local/cuda/lib64/stubs"
# This script uses the GPU, and says what torch itself knows of it.
TRUTH = """
import json, torch
cuda, ones = torch.cuda, torch.ones(8, 8, device="cuda")
cards = [[cuda.get_device_name(n), "%d%d" % cuda.get_device_capability(n)]
         for n in range(cuda.device_count())]
print(json.dumps(dict(sum=(ones @ ones).sum().item(), cards=cards, code=cuda.get_arch_list(),
                      version=torch.__version__, cuda=torch.version.cuda)))
"""


def run(script, **variables):
    env = dict(os.environ, **variables)
    return subprocess.check_output([sys.executable, "-Bc", script], text=True, env=env)


@needs_gpu
class Gpus(unittest.TestCase):
    def test_the_check_finds_every_gpu_and_the_driver(self):
        listed = subprocess.check_output([SMI, "-L"], text=True).splitlines()
        count = sum(line.startswith("GPU ") for line in listed)
        check = gpu.Check(count)
        self.assertEqual(check.result(), {"expected": count, "found": count, "error": None})
        self.assertRegex(check.driver, r"^\d{3}\.\d+(\.\d+)?$")
        self.assertIn(f" {check.driver} ", subprocess.check_output([SMI], text=True))


@needs_gpu
@needs_torch
class Torch(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.truth = json.loads(run(TRUTH))
        cls.card, capability = cls.truth["cards"][0]
        cls.capability = int(capability)

    def test_nvidia_smi_and_torch_name_the_same_card(self):
        self.assertEqual(gpu.newest_card(60), (self.card, self.capability))

    def test_a_torch_that_computes_passes_and_takes_no_memory_for_that(self):
        self.assertEqual(self.truth["sum"], 512)
        output = run(torch_result.ASK + "import torch; print(torch._C._cuda_hasPrimaryContext(0))")
        self.assertEqual([torch_result.parse(output), output.split()[-1]], [None, "False"])

    def test_a_hidden_gpu_is_a_fault(self):
        fault = torch_result.parse(run(torch_result.ASK, CUDA_VISIBLE_DEVICES=""))
        self.assertEqual([fault.kind, fault.cuda], ["start", self.truth["cuda"]])

    def test_a_lack_of_code_names_the_card(self):
        # torch fails at its start if it is told of code that is missing from its own table.
        other = "sm_90" if self.capability // 10 == 8 else "sm_80"
        for_other = f"import torch; torch._C._cuda_getArchFlags = lambda: '{other}'\n"
        fault = torch_result.parse(run(for_other + torch_result.ASK))
        self.assertEqual(fault[1:], ("code", None, None, self.card, self.capability))

    @unittest.skipUnless(os.path.exists(STUBS + "/libcuda.so"), "needs CUDA's toolkit")
    def test_an_error_of_cuda_keeps_its_number_and_text(self):
        fault = torch_result.parse(run(torch_result.ASK, LD_PRELOAD=STUBS + "/libcuda.so"))
        self.assertEqual([fault.kind, fault.error], ["start", 34])
        self.assertRegex(fault.text, "Error 34: CUDA driver is a stub library$")

    def test_the_table_of_builds_agrees_with_this_torch(self):
        known = torch_builds.ON_PYPI[os.uname().machine]
        builds = next(one for one in known if one.include(self.truth["version"]))
        if builds.cuda != self.truth["cuda"]:
            self.skipTest("needs a torch from PyPI")
        compiled = [name for name in self.truth["code"] if name.startswith("sm_")]
        self.assertEqual([f"sm_{one}" for one in builds.code], compiled)
        self.assertTrue(builds.have_code_for(self.capability))

    @needs_root
    def test_a_host_keeps_this_torch_and_reports_it_as_checked(self):
        files.remove_tree(BASE)
        self.addCleanup(files.remove_tree, BASE)
        os.makedirs(STATE)
        spec = {"interpreter": sys.executable, "user": "root", "required": {}, "wanted": {}}
        spec.update(container=True, index={"kind": "wheelhouse", "path": STATE})
        spec["requirements"] = {"list": ["torch>=2.0", "numpy>=1.21"]}
        prepare = Run("prepare", "n1")
        with mock.patch.object(torch_gpu, "TIMEOUT_SECONDS", 300):
            runtime_build.converge(prepare, spec, ROOT, None, lambda _: False)
        self.assertEqual([prepare.error, prepare.notes], [None, []])
        self.assertTrue(self.truth["version"].startswith(runtime.load(VENV)["versions"]["torch"]))
        self.assertFalse(torch_gpu.in_use("root").is_ours)
        state.update(good="digest")
        fact = torch_gpu.fact("root", torch_gpu.ask_driver()[0])
        self.assertEqual(fact, {"isChecked": True, "problem": None})


if __name__ == "__main__":
    unittest.main()
