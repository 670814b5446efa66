"""The image's supervisord, out-of-memory scores, and the check of the daemon's sources."""

import json
import os
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

from private import ROOT

# isort: split
from agent.machine import image_supervisord, inspection
from agent.release import launcher
from agent.services import oom, program_text, service_supervisord, support
from agent.system import job_score
from agent.upkeep import start_check, upkeep


def tree(texts):
    folder = tempfile.mkdtemp(dir=ROOT)
    for name, text in texts.items():
        os.makedirs(os.path.dirname(f"{folder}/{name}"), exist_ok=True)
        with open(f"{folder}/{name}", "w") as stream:
            stream.write(text)
    return folder


class Restarts(unittest.TestCase):
    CRASH = "spawned: 'node' with pid 7\nexited: node (exit status 1; not expected)\n"

    def count(self, log, tail=""):
        service = mock.Mock(main_log=lambda: log, tail=lambda lines: tail)
        service.name = "node"
        return service_supervisord.Supervisord.restarts(service, "KeyError: 1")

    def test_are_the_exits_since_the_last_stop_or_boot(self):
        self.assertEqual(self.count(self.CRASH * 3 + "exited: node-other (exit status 1)\n"), 3)
        for line in ("stopped: node (exit status 0)\n", "supervisord started with pid 1\n"):
            self.assertEqual(self.count(self.CRASH * 3 + line + self.CRASH), 1)

    def test_are_the_repetitions_of_the_error_where_supervisord_has_no_log(self):
        self.assertEqual(self.count("supervisord: ERROR (no log file)", "KeyError: 1\n" * 4), 4)


class Configuration(unittest.TestCase):
    def test_is_found_in_every_form_of_the_option(self):
        for words in ("-c a", "-ca", "-n -c a", "-nc a", "--configuration a", "--configuration=a"):
            self.assertEqual(image_supervisord.given_conf(["supervisord", *words.split()]), "a")
        self.assertIsNone(image_supervisord.given_conf(["supervisord", "-n", "--nocleanup"]))

    def test_takes_our_program_only_where_a_pattern_matches_it(self):
        for patterns, wanted in (
            ("conf.d/*.conf ; comment", "conf.d/x.conf"),
            ("one.conf\n\t%(here)s/d/app-*.ini", "d/app-x.ini"),
            ("d/*", "d/x.conf"),
            ("one.conf two.conf", None),
            ("*/program.conf", None),
            ("%(ENV_HOME)s/*.conf", None),
        ):
            folder = tree({"conf": f"[include]\nfiles = {patterns}\n"})
            found = image_supervisord.program_path(folder + "/conf", "x")
            self.assertEqual(found, wanted and f"{folder}/{wanted}")

    def test_has_to_give_supervisorctl_its_login(self):
        server = "[unix_http_server]\nusername=a\npassword=b\n"
        client = "[supervisorctl]\nserverurl=unix:///run/s\n"
        for text, wanted in (
            (client, True),
            (server + client, False),
            (server + client + "username=a\npassword=b\n", True),
            (server + client + "username=a\npassword=%(ENV_WORD)s\n", False),
        ):
            self.assertEqual(image_supervisord.can_log_in(tree({"conf": text}) + "/conf"), wanted)


class Programs(unittest.TestCase):
    def test_name_no_user_and_no_folder_of_ours(self):
        text = f"[program:x]\ncommand=/run\nuser=nobody{program_text.LOG}x.log\n"
        with mock.patch.object(program_text, "has_setpriv", return_value=True):
            safe = program_text.safe(text)
        self.assertNotIn("\nuser=", safe)
        self.assertNotIn(program_text.LOG, safe)
        self.assertEqual(program_text.plain(safe), text)

    def test_crashes_are_no_refusals(self):
        refusal = service_supervisord.refusal
        self.assertIsNone(refusal(0, "x: ERROR (not running)\nx: started\n"))
        self.assertIsNone(refusal(7, "x: stopped\nx: ERROR (spawn error)\n"))
        for code, said in (
            (0, "x: ERROR (no such process)"),
            (0, "unix:///run/s refused connection"),
            (2, "Server requires authentication"),
        ):
            self.assertEqual(refusal(code, said + "\n"), said)


class Scores(unittest.TestCase):
    def test_are_raised_for_a_running_process_and_its_jobs(self):
        with subprocess.Popen(
            ["sh", "-c", "exec 3<&0; cat <&3 & echo $!; wait"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        ) as daemon:
            job, own = int(daemon.stdout.readline()), oom.score_of(os.getpid())
            self.assertTrue(oom.set_family_score(daemon.pid, 1000))
            scores = [oom.score_of(pid) for pid in (daemon.pid, job, os.getpid())]
        self.assertEqual(scores, [1000, 1000, own])

    def test_size_decides_only_where_the_support_services_are_protected(self):
        everybody, some = "0 0 4294967295", "0 100000 65536"
        full, dockers = "000001ffffffffff", "00000000a80425fb"
        for manager, user, capabilities, users, score, expected in (
            ("systemd", 1000, full, everybody, 500, 0),
            ("systemd", 0, full, everybody, -900, 0),
            ("systemd", 0, full, everybody, 0, None),
            ("systemd", 0, full, some, 0, 500),
            ("supervisord", 0, full, everybody, 500, 0),
            ("supervisord", 1000, full, everybody, 0, 500),
            ("own", 0, dockers, everybody, -1000, 500),
            ("own", 0, dockers, everybody, 1000, None),
        ):
            status = f"Uid: {user} {user} CapBnd: {capabilities}"
            texts = {"status": status, "uid_map": users, "oom_score_adj": str(score)}
            with mock.patch.object(job_score, "proc_words", lambda _, f, t=texts: t[f].split()):
                self.assertEqual(job_score.score_to_set(7, manager), expected, (manager, texts))

    def test_the_launcher_replaces_an_inherited_score(self):
        with open("/proc/self/uid_map") as users:
            if users.read().split()[2:] != ["4294967295"] or oom.score_of(os.getpid()) > 0:
                self.skipTest("needs a process that may return to a score of 0")
        launch = {"argv": ["/bin/cat", "/proc/self/oom_score_adj"], "environment": {}}
        release = {"manager": "systemd", "launch": {**launch, "workingDirectory": "/"}}
        folder = tree({"release.json": json.dumps(release), "run": launcher.TEXT})
        inherit = 'echo 500 > /proc/self/oom_score_adj; exec "$0" -IB "$1"'
        score = subprocess.check_output(["sh", "-c", inherit, sys.executable, folder + "/run"])
        self.assertEqual(score, b"0\n")

    def test_are_repaired_for_the_daemon_and_the_teams_services(self):
        python = inspection.PYTHON
        table = {
            5: [python, "scripts/p2p_orchestrator.py"],
            6: [python, "-IB", upkeep.versions.RUNNER],
            7: ["less", upkeep.versions.RUNNER],
        }
        with mock.patch.multiple(
            inspection, processes=table.items, service_of={6: "ringrift-p2p-team-loop"}.get
        ), mock.patch.object(job_score, "score_to_set", return_value=0), mock.patch.object(
            upkeep.running_jobs, "is_in_container", return_value=False
        ):
            found = upkeep.wrong_job_scores()
        self.assertEqual(found, {5: ("daemon", 0), 6: ("ringrift-p2p-team-loop", 0)})

    def test_are_lowered_at_the_start_of_the_forwarder_and_tailscaled_only(self):
        for name, is_lowered in (("forwarder", True), ("tailscaled", True), ("relay", False)):
            spec = {"name": name, "user": "root", "environment": {}, "argv": ["/bin/echo", "up"]}
            text = support.runner(spec)
            self.assertEqual(oom.LOWER in text, is_lowered)
            # Also where the kernel refuses it.
            done = subprocess.run(["sh", "-c", text], capture_output=True, text=True, check=True)
            self.assertEqual((done.stdout, done.stderr), ("up\n", ""))

    def test_a_unit_that_only_gains_its_score_is_not_restarted(self):
        service = mock.Mock(overrides=list, install=lambda text: ("before", "after"))
        service.text.return_value = "[Service]\n"
        self.assertIsNone(support.install(service, "[Service]\n" + oom.UNIT_LINE))
        self.assertTrue(support.install(service, "[Service]\nUser=a\n" + oom.UNIT_LINE))

    def test_limits_need_systemd_and_a_controller(self):
        with mock.patch.object(upkeep, "CGROUPS", tree({"cgroup.controllers": "cpu pids\n"})):
            self.assertEqual(upkeep.enforceable("systemd"), ["processes"])
            self.assertEqual(upkeep.enforceable("supervisord"), [])
        with mock.patch.object(upkeep, "CGROUPS", tree({"memory/cgroup.procs": ""})):
            self.assertEqual(upkeep.enforceable("systemd"), ["memory"])


class Leftovers(unittest.TestCase):
    def test_are_older_than_the_supervisord_of_the_new_copy(self):
        now = time.time()
        # pid: (parent, start, service). 13 is a helper that the new copy has detached.
        table = {
            1: (0, now - 90, None),
            10: (1, now - 60, "forwarder"),
            11: (1, now - 9, None),
            12: (11, now - 8, "forwarder"),
            13: (1, now - 7, "forwarder"),
        }
        with mock.patch.multiple(
            inspection,
            processes=lambda: [(pid, ["x"]) for pid in table],
            stat_of=lambda pid: table[pid][:2],
            service_of=lambda pid: table[pid][2],
            argv_of=lambda pid: ["/usr/bin/supervisord" if pid == 11 else "x"],
        ):
            self.assertEqual(upkeep.leftovers("none"), {10: "forwarder"})


SOURCES = {
    "scripts/main.py": "import os.path\nimport added_later\nfrom app.core import Thing, jobs\n"
    "try:\n    import app.optional\nexcept ImportError:\n    pass\n",
    "app/__init__.py": "",
    "app/core/__init__.py": "from ..base import Thing\n",
    "app/core/jobs.py": "raise SystemExit('never run')\n",
    "app/base.py": "class Thing: pass\n",
}


class Sources(unittest.TestCase):
    def walk(self, texts, known=()):
        folder = tree(texts)
        walk = start_check.Walk(folder, folder + "/scripts/main.py", set(known))
        walk.run()
        return walk, [one.replace(folder + "/", "") for one in walk.faults + walk.missing]

    def without(self, prefix, **more):
        known = self.walk(SOURCES)[0].found
        texts = {name: text for name, text in SOURCES.items() if not name.startswith(prefix)}
        return self.walk({**texts, **more}, known)[1]

    def test_are_followed_by_their_unconditional_imports(self):
        walk, faults = self.walk(SOURCES)
        self.assertEqual(faults, [])
        self.assertEqual(walk.found, {"os", "app", "app.core", "app.core.jobs", "app.base"})

    def test_only_changed_files_are_parsed_again(self):
        folder = tree(SOURCES)
        entry = folder + "/scripts/main.py"
        first = start_check.Walk(folder, entry, set())
        first.run()
        with open(folder + "/app/base.py", "a") as stream:
            stream.write("import app.gone\n")
        second = start_check.Walk(folder, entry, first.found, json.loads(json.dumps(first.parsed)))
        with mock.patch.object(start_check, "imports_of", wraps=start_check.imports_of) as parse:
            second.run()
        self.assertEqual([call[0][0] for call in parse.call_args_list], [folder + "/app/base.py"])
        self.assertEqual(second.found, first.found)
        missing = f"{folder}/app/base.py imports app.gone, which is missing"
        self.assertEqual(second.missing, [missing])

    def test_a_missing_module_is_named_with_its_importer(self):
        for prefix, importer, module in (
            ("app/base", "app/core/__init__.py", "app.base"),
            ("app/core/jobs", "scripts/main.py", "app.core.jobs"),
            ("app/", "scripts/main.py", "app.core"),
        ):
            self.assertEqual(
                self.without(prefix), [f"{importer} imports {module}, which is missing"]
            )

    def test_a_package_is_missing_only_if_it_was_found_before(self):
        faults = self.walk(SOURCES, ["added_later"])[1]
        self.assertEqual(faults, ["scripts/main.py imports added_later, which is missing"])

    def test_packages_that_were_never_found_are_listed_apart(self):
        self.assertEqual(list(self.walk(SOURCES)[0].unknown), ["added_later"])

    def test_a_module_may_become_an_attribute(self):
        self.assertEqual(self.without("app/core/", **{"app/core.py": "Thing = jobs = 1\n"}), [])
