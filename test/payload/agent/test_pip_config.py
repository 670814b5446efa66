"""What pip learns of the host's configuration."""

import tempfile
import unittest
from pathlib import Path
from unittest import mock

from private import ROOT

# isort: split
from agent.python import pip_config

TEXT = """[install]
index_url = http://install.example.org
target = /elsewhere
[global]
index-url = http://global.example.org
proxy = http://proxy.example.org
trusted-host =
    a.example.org
    b.example.org
"""
FOR_ANY_INDEX = {"PIP_CONFIG_FILE": "/dev/null", "PIP_TRUSTED_HOST": "a.example.org b.example.org"}


def variables(kind, environment):
    folder = Path(tempfile.mkdtemp(dir=ROOT))
    (folder / "good").write_text(TEXT)
    (folder / "bad").write_text("not a configuration")
    places = [str(folder / name) for name in ("good", "bad", "missing")]
    with mock.patch.object(pip_config, "FILES", places):
        with mock.patch("agent.system.shell.environment", lambda: environment):
            return pip_config.variables({"index": {"kind": kind}})


class Variables(unittest.TestCase):
    def test_have_the_hosts_index_and_proxy_but_no_target(self):
        own = {
            "PIP_INDEX_URL": "http://install.example.org",
            "PIP_PROXY": "http://proxy.example.org",
        }
        self.assertEqual(variables("default", {}), {**FOR_ANY_INDEX, **own})

    def test_leave_the_stacks_index_and_proxy_in_force(self):
        self.assertEqual(variables("index", {"https_proxy": "http://x.example.org"}), FOR_ANY_INDEX)
