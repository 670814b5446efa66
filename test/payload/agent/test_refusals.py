"""One table for both sides: what the probe foretells of a host, and what `prepare` then does."""

import contextlib
import os
import pwd
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from private import ROOT

# isort: split
from agent import main, state
from agent.facts import refusals
from agent.firewall import firewall
from agent.journal import Run
from agent.phases import prepare
from agent.python import image, runtime, runtime_build, venv
from agent.source import source
from agent.system import files

ME = pwd.getpwuid(os.geteuid()).pw_name
COMMIT = "a" * 40
PYTHON_OF_VERSION = f"""#!/bin/sh
{sys.executable} "$@" | sed 's|"version": "[0-9.]*"|"version": "%s"|'
"""


class Host:
    """Has a checkout's folder and a Python that `prepare` accepts, until a row spoils them."""

    def __init__(self, stack):
        self.stack, self.top = stack, tempfile.mkdtemp(dir=ROOT)
        self.service = self.top + "/checkout/ai-service"
        self.file = self.service + "/hosts.yaml"
        os.makedirs(self.service)
        self.source, self.firewall = None, None
        self.python = {"user": ME, "required": {}, "wanted": {}, "index": {"kind": "default"}}
        self.use_python(PYTHON_OF_VERSION % "3.12.0")
        self.patch(image, "environment", return_value={})

    def use_python(self, script):
        path = Path(self.top, "python")
        path.write_text(script)
        path.chmod(0o755)
        self.python["interpreter"] = str(path)

    def patch(self, *args, **values):
        self.stack.enter_context(mock.patch.object(*args, **values))

    def use_source(self):
        self.source = {"path": self.top + "/checkout", "commit": COMMIT, "owner": ME}

    def require(self, text):
        self.python["requirements"] = {"file": "r.txt"}
        if text is not None:
            Path(self.service, "r.txt").write_text(text)

    def fill_disk(self):
        self.patch(os, "statvfs", return_value=mock.Mock(f_blocks=9, f_bavail=1, f_frsize=4096))

    def break_firewall(self):
        self.firewall = {"ports": [8770]}
        self.patch(refusals, "which", return_value="/usr/sbin/nft")
        self.patch(firewall, "run_program", return_value=(1, ""))
        self.patch(firewall.packages, "install")

    def foretold(self, manager="systemd"):
        request = {
            "aiServicePath": self.service,
            "source": self.source and self.source["path"],
            "commit": COMMIT,
            "python": self.python,
            "manager": manager,
            "files": [{"path": self.file}],
            "firewall": self.firewall,
        }
        facts = {"source": None, "firewall": {"able": True, "backend": None}}
        return [one["text"] for one in refusals.fact(request, facts)]

    def refused(self, step):
        run = Run("prepare", "h1")
        step(self, run)
        return [one["error"] for one in run.steps if "error" in one]


def begin(host, run):
    prepare.converge(run, {})


def fetch(host, run):
    run.step("source", source.converge, host.source, None)


def build(host, run):
    # Making a venv takes seconds, and is no part of any refusal.
    host.patch(venv, "create")
    wanted = runtime.Wanted(host.python, host.service)
    run.step("new venv", runtime_build.build, wanted, [], None)


def make_venv(host, run):
    runtime_build.converge(run, host.python, host.service, None, lambda spec: False)


def put(host, run):
    file = {"path": host.file, "text": "", "digest": files.sha(b""), "mode": "0644", "owner": ME}
    spec = {"aiServicePath": host.service, "services": [], "files": [file], "node": "h1"}
    prepare.put_files(run, spec)


def guard_ports(host, run):
    run.step("firewall", firewall.apply, run, host.firewall, "systemd", None, None)


# What is wrong with the host, the part of `prepare` that meets it, and words of cause and remedy.
TABLE = [
    (Host.fill_disk, begin, "64 MiB are free in /opt; make room"),
    (Host.use_source, fetch, "not a checkout; move it away"),
    (lambda host: os.unlink(host.top + "/python"), make_venv, "does not exist; let venv_activate"),
    (lambda host: host.use_python("#!/bin/sh\nexit 1"), make_venv, "not run; let venv_activate"),
    (
        lambda host: host.use_python(PYTHON_OF_VERSION % "3.8.10"),
        make_venv,
        "3.10 or newer: install",
    ),
    (lambda host: host.require(None), build, "r.txt; correct that setting"),
    (lambda host: host.require("-r other.txt"), build, "other.txt; correct the line"),
    (lambda host: host.require("-r r.txt"), build, "includes itself; remove"),
    (lambda host: os.rmdir(host.service), put, "does not exist; correct ringrift_path"),
    (lambda host: os.symlink("elsewhere", host.file), put, "would replace it; move it away"),
    (lambda host: os.mkdir(host.file), put, "would replace it; move it away"),
    (Host.break_firewall, guard_ports, "works here; repair one of them"),
]


class Refusals(unittest.TestCase):
    def test_the_probe_says_what_prepare_will_say(self):
        for spoil, step, words in TABLE:
            with self.subTest(words), contextlib.ExitStack() as stack:
                host = Host(stack)
                self.assertEqual(host.foretold(), [])
                spoil(host)
                foretold = host.foretold()
                self.assertIn(words, "".join(foretold))
                self.assertEqual(host.refused(step), foretold)

    def test_files_that_the_first_checkout_may_bring_are_not_missed(self):
        with contextlib.ExitStack() as stack:
            host = Host(stack)
            host.use_source()
            host.require(None)
            os.rmdir(host.service)
            self.assertEqual(host.foretold(), [])

    def test_no_interpreter_is_started_where_the_venv_is_as_wanted(self):
        with contextlib.ExitStack() as stack:
            host = Host(stack)
            host.use_python("#!/bin/sh\nexit 1")
            host.patch(refusals, "PYTHON", sys.executable)
            self.assertEqual(host.foretold(), [])

    def test_a_mac_is_not_searched_for_the_environment_of_a_container(self):
        with contextlib.ExitStack() as stack:
            host = Host(stack)
            host.require("numpy")
            host.patch(runtime.inspection, "init", return_value="launchd")
            self.assertEqual(host.foretold("launchd"), [])
            image.environment.assert_not_called()


class LastRun(unittest.TestCase):
    def test_a_failure_stays_until_a_command_could_have_mended_it(self):
        self.addCleanup(state.update, lastRun=None)
        for failed, later, kept in [
            ("prepare", "secrets", "prepare"),
            ("prepare", "join", "prepare"),
            ("join", "activate", "join"),
            ("join", "prepare", "prepare"),
        ]:
            for phase, error in ((failed, "broken"), (later, None)):
                run = Run(phase, "h1")
                run.error = error
                main.record(run)
            last = state.load()["lastRun"]
            self.assertEqual((last["phase"], last["ok"]), (kept, kept == later))
            state.update(lastRun=None)
