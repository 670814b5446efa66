"""Finding an image's environment, and reading packages and requirements."""

import os
import pwd
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from earlier_scripts import earlier
from private import ROOT

# isort: split
from agent.journal import Failed
from agent.python import distributions, image, requirements, runtime
from agent.release import launcher
from agent.services import linger, service_own
from agent.system import files
from agent.system.shell import PATH

ME = pwd.getpwuid(os.geteuid()).pw_name


def tree(texts):
    folder = tempfile.mkdtemp(dir=ROOT)
    for name, text in texts.items():
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name).write_text(text)
    return folder


class Image(unittest.TestCase):
    def setUp(self):
        patch = mock.patch.object(image, "USUAL_PREFIXES", ())
        patch.start()
        self.addCleanup(patch.stop)

    def test_a_plain_system_adds_nothing(self):
        found = [{"PATH": "/usr/bin:/bin:/usr/games:/snap/bin:.", "HOME": "/root"}]
        self.assertEqual(image.merge(found), {})

    def test_the_first_source_wins_and_search_paths_are_joined(self):
        container = {"CUDA_HOME": "/a", "PATH": "/a/bin:/bin:/z", "LD_LIBRARY_PATH": "/a/lib:"}
        login = {"CUDA_HOME": "/b", "CONDA_PREFIX": "/b", "LD_LIBRARY_PATH": "/b/lib:/a/lib"}
        self.assertEqual(
            image.merge([container, login]),
            {
                "CUDA_HOME": "/a",
                "LD_LIBRARY_PATH": "/a/lib:/b/lib",
                "PATH": f"/a/bin:/b/bin:{PATH}:/z",
            },
        )

    def test_secrets_stay_out(self):
        names = "NVIDIA_API_KEY RUNPOD_API_KEY HF_TOKEN LD_PRELOAD PYTHONPATH NCCL_DEBUG".split()
        self.assertEqual(image.merge([dict.fromkeys(names, "x")]), {"NCCL_DEBUG": "x"})

    def test_only_the_containers_own_processes_are_sources(self):
        processes = [(2, ["sshd"]), (3, ["supervisord"]), (4, ["python3", "/bin/supervisord"])]
        owners = {1: 0, 2: 0, 3: 1000, 4: 0}
        fakes = {"processes": lambda: processes, "stat_of": lambda pid: (1, 0)}
        with mock.patch.multiple("agent.machine.inspection", **fakes):
            with mock.patch.object(image, "owner_of", owners.get):
                for name, expected in (b"tini", [4, 2, 1]), (b"(sd-stubinit)", [4, 2]):
                    with mock.patch("agent.machine.inspection.quiet_read", return_value=name):
                        self.assertEqual(image.container_processes(), expected)

    def test_the_start_scripts_variables_outlast_a_login_without_them(self):
        self.addCleanup(image.state.update, startEnvironment={})
        with mock.patch.dict(os.environ, NCCL_PLANTED="1", HF_TOKEN="owners"):
            image.remember_start()
        self.assertEqual(image.environment()["NCCL_PLANTED"], "1")
        self.assertNotIn("owners", files.text_of(image.state.FILE))

    def test_files_are_parsed_without_a_shell(self):
        text = (
            """export A="a b"\nB=c d=e\n# C=1\n  D=1\nE=$(id)\nPATH=/a:$PATH\nPATH="/b:${PATH}"\n"""
        )
        found = image.parse(text, "/etc/environment", {"PATH": PATH})
        self.assertEqual(found, {"A": "a b", "B": "c d=e", "D": "1", "PATH": f"/b:/a:{PATH}"})

    def test_an_environment_that_no_source_names_counts_if_it_has_torch(self):
        empty = tree({"lib/python3.11/site-packages/other.py": ""})
        full = tree({"lib/python3.11/site-packages/torch/__init__.py": ""})
        with mock.patch.object(image, "USUAL_PREFIXES", (empty, full)):
            self.assertEqual(image.merge([]), {"PATH": f"{full}/bin:{PATH}"})

    def test_a_daemon_that_has_the_containers_new_gpus_needs_no_restart(self):
        wanted = mock.Mock(environment={"NVIDIA_VISIBLE_DEVICES": "new"})
        record = {"environment": {"NVIDIA_VISIBLE_DEVICES": "old"}}
        for value, count in ("new", 0), ("old", 1):
            running = {"NVIDIA_VISIBLE_DEVICES": value}
            with mock.patch.object(runtime, "daemon_variables", return_value=running):
                self.assertEqual(len(runtime.variable_changes(wanted, record)), count)


class Packages(unittest.TestCase):
    def test_the_first_place_decides_the_version(self):
        first = tree({"Py_YAML-6.0.dist-info/METADATA": ""})
        second = tree(
            {
                "py.yaml-5.0.dist-info/METADATA": "",
                "pydantic.egg-info/PKG-INFO": "Name: pydantic\nVersion: 1.8.2\n\nVersion: 3\n",
            }
        )
        versions = distributions.versions([first, "/nowhere", second])
        self.assertEqual(versions, {"py-yaml": "6.0", "pydantic": "1.8.2"})

    def test_versions_are_compared_as_numbers(self):
        spec = {"required": {"pydantic": "pydantic>=2", "yaml": "PyYAML"}}
        for version, is_old in ("1.10.4", True), (None, True), ("2.0b1", False), ("10.0", False):
            self.assertEqual(bool(runtime.outdated(spec, {"pydantic": version})), is_old)
        self.assertEqual([runtime.is_too_old(one) for one in ("3.9.18", "3.10.0")], [True, False])


class Requirements(unittest.TestCase):
    def test_includes_are_followed_and_logins_hidden(self):
        root = tree(
            {
                "all.txt": "A.b==1 \\\n  --hash=sha256:0 # why\r\n-r sub/more.txt\n-c pins.txt\n",
                "sub/more.txt": "--extra-index-url https://me:planted@example.com/simple\n",
                "pins.txt": "c<2\n",
            }
        )
        found = requirements.read({"file": "all.txt"}, root + "/ai-service")
        self.assertEqual(
            found.shown(),
            ["A.b==1", "--extra-index-url https://****@example.com/simple", "-c c<2"],
        )
        self.assertEqual(requirements.names(found.lines), ["a-b"])

    def test_a_file_in_another_encoding_is_named_also_if_it_is_included(self):
        root = tree({"all.txt": "-r more.txt\n"})
        for encoding in "utf-16", "utf-32", "cp1252":
            with open(root + "/more.txt", "w", encoding=encoding) as file:
                file.write("numpy  # für alle\r\n")
            with self.assertRaisesRegex(Failed, "more.txt is in another encoding than UTF-8"):
                requirements.read({"file": "all.txt"}, root)

    def test_what_editors_add_is_not_part_of_a_line(self):
        root = tree({"all.txt": "\ufeff-r\tmore.txt\u00a0# why\r\n", "more.txt": "\ufeffa\rb\r"})
        self.assertEqual(requirements.read({"file": "all.txt"}, root).lines, ["a", "b"])

    def test_a_file_that_includes_itself_is_an_error(self):
        with self.assertRaisesRegex(Failed, "includes itself"):
            requirements.read({"file": "a.txt"}, tree({"a.txt": "-r ./a.txt"}))


class Host(unittest.TestCase):
    def test_the_scripts_of_earlier_versions_are_no_edits(self):
        for module, name, count in ((launcher, "launcher", 5), (service_own, "starter", 4)):
            for number in range(1, count + 1):
                text = earlier(f"{name}-{number}")
                self.assertEqual(module.other_versions(tree({"run": text}) + "/run"), (text,))
                self.assertEqual(module.other_versions(tree({"run": text + "#"}) + "/run"), ())

    def test_lingering_that_was_enabled_before_us_stays(self):
        folder = tree({"ubuntu": ""})
        with mock.patch.multiple(linger, FOLDER=folder, is_needed=lambda user: True):
            self.assertEqual([linger.converge("ubuntu"), linger.undo()], [None, None])
        self.assertEqual(os.listdir(folder), ["ubuntu"])
