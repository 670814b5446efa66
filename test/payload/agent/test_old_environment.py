"""What a probe finds out about a real process that stands for an old daemon, and its checkout."""

import json
import os
import pwd
import subprocess
import sys
import unittest
from unittest import mock

from test_data_guard import make_venv
from test_takeover import InFolder

from agent.takeover import holdings, old_environment

USER = pwd.getpwuid(os.geteuid()).pw_name


@unittest.skipUnless(os.path.exists("/proc/self/environ"), "needs /proc")
class OldEnvironment(InFolder):
    def setUp(self):
        super().setUp()
        for name in ("old", "new"):
            make_venv(str(self.top / name))
        self.write(f"old/lib/python3.{sys.version_info[1]}/site-packages/torch.py", "1 / 0")

    def fact(self, command, variables, **spec):
        spec = {"interpreter": f"{self.top}/new/bin/python", "user": USER, **spec}
        argv = [command, "-c", "import sys; print(flush=True); sys.stdin.read()"]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        image = mock.patch("agent.python.image.environment", return_value={"NCCL_DEBUG": "1"})
        with subprocess.Popen(argv, cwd=self.top, env=variables, **pipes) as old, image:
            old.stdout.readline()
            return old_environment.fact(old.pid, {**spec, "container": True}, str(self.top))

    def test_torch_is_found_however_the_environment_was_named(self):
        old = f"{self.top}/old"
        lost = {"interpreter": old + "/bin/python", "losesTorch": True, "torchPrefix": old}
        for command in ("python", "old/bin/python", old + "/bin/python"):
            self.assertEqual(self.fact(command, {"PATH": old + "/bin"}), {**lost, "variables": []})

    def test_each_remedy_works(self):
        named = {"interpreter": f"{self.top}/old/bin/python"}
        self.write("requirements.txt", "Torch>=2\n")
        for spec in (named, {"requirements": {"file": "requirements.txt"}}):
            self.assertFalse(self.fact("old/bin/python", {}, **spec)["losesTorch"])

    def test_no_environment_is_advised_that_lacks_torch(self):
        self.write("packages/torch/__init__.py")
        self.assertFalse(self.fact("new/bin/python", {})["losesTorch"])
        found = self.fact("new/bin/python", {"PYTHONPATH": "packages"})
        self.assertEqual((found["losesTorch"], found["torchPrefix"]), (True, None))

    def test_only_the_names_of_the_team_s_variables_are_reported(self):
        self.write(".env.local", "IN_FILE=1\n")
        names = "CUDA_VISIBLE_DEVICES WANDB_API_KEY IN_FILE INVOCATION_ID SSH_CLIENT CONDA_PREFIX"
        variables = {**dict.fromkeys(names.split(), "a-secret"), "NCCL_DEBUG": "1"}
        found = self.fact("new/bin/python", variables)
        self.assertEqual(found["variables"], ["CUDA_VISIBLE_DEVICES", "WANDB_API_KEY"])
        self.assertNotIn("a-secret", json.dumps(found))


class Holdings(InFolder):
    def test_promoted_models_are_told_apart_by_their_content(self):
        for name, text in {"a": "one", "b": "one", "c": "two", "a.backup": ""}.items():
            os.utime(self.write(f"models/canonical_{name}.pth", text), (0, 7))
        os.mkfifo(self.top / "models/canonical_pipe.pth")
        a, b, c = holdings.fact(str(self.top), USER)["models"].values()
        self.assertEqual((a["modified"], a == b, a == c), (7, True, False))

    def test_an_address_with_a_login_stays_on_the_host(self):
        plain = ["https://example.com/r.git", "git@example.com:a/r.git", "ssh://git@example.com/r"]
        secret = ["https://token@example.com/r", "ssh://a:b@example.com/r", "https://example.com?k"]
        subprocess.run(["git", "init", "--quiet", self.top], check=True)
        for address in plain + secret:
            subprocess.run(
                ["git", "-C", self.top, "config", "remote.origin.url", address], check=True
            )
            found = holdings.origin(str(self.top), USER)
            self.assertEqual(found, address if address in plain else None)
