"""The installer's checks, on the folder of a Mac that nodeFolder.test.ts names in NODE_FOLDER."""

import getpass
import json
import os
import plistlib
import pwd
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

SOURCE = Path(os.environ["NODE_FOLDER"])
sys.path.insert(0, str(SOURCE / "installer"))

import preflight
from node_folder import InstallError, NodeFolder

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "payload"))

import leader_check
import leader_data
import mac_checks
import mac_network
import new_hosts
import program_notes
import rehearsal
import shell_texts
import steps

from agent import state
from agent.system import shell
from agent.takeover import old_jobs


class Checks(unittest.TestCase):
    def setUp(self):
        self.place = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.place)
        self.path = shutil.copytree(SOURCE, self.place / "folder")
        self.folder = NodeFolder(str(self.path))

    def program(self, name, script):
        path = self.place / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)
        return path

    def test_an_edited_or_incomplete_folder_is_refused(self):
        self.folder.verify()
        job = self.path / "services/com.ringrift.p2p-node.plist"
        job.write_text("")
        self.assertRaisesRegex(InstallError, "was edited", self.folder.verify)
        job.unlink()
        self.assertRaisesRegex(InstallError, "No such file", self.folder.verify)

    def test_copied_secrets_become_private_again(self):
        secret = next((self.path / "secrets/etc/ringrift").iterdir())
        secret.chmod(0o644)
        self.folder.verify()
        self.assertEqual(secret.stat().st_mode & 0o777, 0o600)

    def test_a_python_without_tls_1_3_is_passed_over_and_named(self):
        self.folder.prepare["python"]["user"] = getpass.getuser()
        apple = self.program("apple/python3", """echo '[[3, 9], false, "LibreSSL 2.8.3"]'""")
        brew = self.program("brew/python3", """echo '[[3, 12], true, "OpenSSL 3"]'""")
        with mock.patch.dict(os.environ, PATH=f"{apple.parent}:{brew.parent}"):
            self.assertEqual(preflight.choose_python(self.folder), str(brew))
        with mock.patch.dict(os.environ, PATH=str(apple.parent)):
            for check in (preflight.choose_python, preflight.check_tls):
                self.assertRaisesRegex(InstallError, r"no TLS 1.3 \(LibreSSL", check, self.folder)

    def test_another_node_is_not_overwritten(self):
        (self.place / "id").write_text("h7\n")
        with mock.patch.multiple(preflight, NODE_ID=self.place / "id", INSTALLED=self.place):
            self.assertRaisesRegex(InstallError, "node h7", preflight.check_identity, self.folder)

    def test_a_namesake_in_another_fleet_is_not_overwritten(self):
        (self.place / "id").write_text(self.folder.node)
        with mock.patch.multiple(preflight, NODE_ID=self.place / "id", INSTALLED=self.place):
            preflight.check_identity(self.folder)
            self.folder.prepare["fleetId"] = "staging"
            self.assertRaisesRegex(InstallError, "fleetId", preflight.check_identity, self.folder)

    def test_a_machine_of_another_stack_is_refused_unless_it_is_claimed(self):
        self.folder.prepare["stack"] = "live"
        self.folder.manifest["stacks"] = ["live", "prod"]
        with mock.patch.object(preflight, "STATE", self.place / "none.json"):
            for own in (None, "live", "prod"):
                preflight.check_stack(self.folder, own)
            with self.assertRaisesRegex(InstallError, "stack staging.*--claim-hosts"):
                preflight.check_stack(self.folder, "staging")
            self.folder.claims_host = True
            preflight.check_stack(self.folder, "staging")

    def test_a_newer_format_is_refused_unless_a_downgrade_is_allowed(self):
        own, state = self.folder.manifest["writtenBy"], self.place / "state.json"
        with mock.patch.object(preflight, "STATE", state):
            preflight.check_format(self.folder)
            for kept in ("{", "{}", json.dumps({"writtenBy": dict(own, version="9.0.0")})):
                state.write_text(kept)
                preflight.check_format(self.folder)
            newer = {"version": "9.0.0", "format": own["format"] + 1}
            state.write_text(json.dumps({"writtenBy": newer}))
            with self.assertRaisesRegex(InstallError, "a folder of p2p-fleet 9.0.0 or newer"):
                preflight.check_format(self.folder)
            preflight.check_format(NodeFolder(str(self.path), allows_downgrade=True))

    def with_inventory(self, text):
        path = self.place / "distributed_hosts.yaml"
        path.write_text(text)
        self.folder.inventory_copy = lambda: str(path)
        return path

    def test_a_file_is_backed_up_with_the_os_module_of_macos(self):
        path = self.with_inventory("hosts: {}")
        script = "import lab_macos, sys; from agent.system.files import copy; copy(*sys.argv[1:])"
        env = dict(os.environ, PYTHONPATH=f"{ROOT}/lab/mac:{ROOT}/payload")
        subprocess.run([sys.executable, "-SBc", script, path, f"{path}.kept"], env=env, check=True)
        self.assertEqual(Path(f"{path}.kept").stat().st_mtime_ns, path.stat().st_mtime_ns)

    def test_the_inventory_that_the_stack_reads_is_not_replaced(self):
        inode = str(self.with_inventory("").stat().st_ino)
        self.folder.manifest["stackInventory"] = {"machine": "a laptop", "inode": "0"}
        preflight.check_inventory(self.folder)
        self.folder.manifest["stackInventory"]["inode"] = inode
        self.assertRaisesRegex(InstallError, "cp .*yaml", preflight.check_inventory, self.folder)

    def test_a_leader_restarts_for_a_new_host_also_in_a_later_attempt(self):
        def unknown_with(text):
            self.with_inventory(text)
            new_hosts.remember(self.folder)
            return new_hosts.unknown_to_leader(self.folder)

        records = mock.patch.multiple(state, STATE=self.place, FILE=f"{self.place}/state.json")
        with records, mock.patch.object(new_hosts.health, "get", return_value=(200, {}, None)):
            whole = "hosts: {studio: {}, 'box': {}, h2: {}}"
            self.assertEqual(unknown_with(whole), [])
            self.assertEqual(unknown_with(whole.replace("h2", "h22")), ["h2"])
            self.assertEqual(unknown_with(whole), ["h2"])
            new_hosts.forget()
            self.assertEqual(unknown_with(whole), [])

    def test_an_old_daemon_is_refused_with_the_name_of_its_job(self):
        daemon, loop = "python3 scripts/p2p_orchestrator.py", "python3 scripts/master_loop.py"
        for name, script in (("node", daemon), ("loop", loop), ("both", f"{daemon} & {loop}")):
            job = {"Label": name, "Program": str(self.program(name + ".sh", script))}
            (self.place / f"{name}.plist").write_bytes(plistlib.dumps(job, fmt=plistlib.FMT_BINARY))
        (self.place / "damaged.plist").write_text("<plist><dict>")
        with mock.patch.multiple(
            old_jobs, FOLDERS=[f"{self.place}/"], loaded_targets=lambda *_: []
        ):
            both, node = old_jobs.find()
        self.assertEqual([both["why"], node.get("why")], ["also runs master_loop.py", None])
        survey = mock.Mock(survey=lambda: {"competitors": [node], "keptManagers": []})
        with mock.patch.multiple(
            mac_checks, health=mock.Mock(), old_processes=mock.Mock(), competitors=survey
        ):
            problem = next(mac_checks.daemon_problems(self.folder, False))
        self.assertRegex(problem, "node.plist.*p2p:takeover")

    def test_a_wrong_user_is_named_also_while_an_old_daemon_runs(self):
        self.folder.prepare["python"].update(user="no-such-user", interpreter="python3")
        old = mock.patch("agent.takeover.succession.first_daemon", lambda: {"pid": os.getpid()})
        on_mac = mock.patch("agent.takeover.old_environment.IS_MAC", True)
        found = {"competitors": [], "keptManagers": []}
        survey = mock.patch("agent.takeover.competitors.survey", lambda: found)
        with old, on_mac, survey, mock.patch("os.geteuid", lambda: 0):
            with self.assertRaisesRegex(InstallError, "there is no user no-such-user"):
                steps.install(self.folder, end_jobs=False, only_checks=True)

    def test_programs_that_the_daemon_would_not_find_are_named(self):
        for name in ("aws-cli/aws", "conda/aria2c"):
            self.program(name, "exit 1")
        (self.place / "local").symlink_to(self.place)
        self.folder.activate["release"]["launch"]["environment"]["PATH"] = "/nowhere"
        account = mock.patch.object(
            pwd, "getpwnam", return_value=mock.Mock(pw_dir=str(self.place), pw_uid=501)
        )
        old = mock.patch("agent.takeover.succession.first_daemon", lambda: {"pid": os.getpid()})
        variables = {"PATH": f"{self.place}/conda"}
        path = mock.patch("agent.takeover.old_processes.environment_of", lambda _: variables)
        python = mock.patch("agent.python.runtime.Wanted", lambda *_: mock.Mock(environment={}))
        with account, old, path, python:
            (about_aws,) = program_notes.about_aws(self.folder)
            (about_others,) = program_notes.about_old_daemon(self.folder)
        self.assertIn("even with an older one", about_aws)
        self.assertTrue(about_aws.endswith("sudo ln -sf ~/local/aws-cli/aws /usr/local/bin/aws"))
        self.assertIn(f"the old one's {self.place}/conda/aria2c; link", about_others)

    def test_a_text_that_sh_cannot_parse_is_named(self):
        with mock.patch.object(pwd, "getpwnam", return_value=pwd.getpwuid(0)):
            self.assertEqual(list(shell_texts.problems(self.folder)), [])
            self.folder.manifest["commands"]["secrets"] = "exec sh -c 'if true'"
            self.folder.activate["release"]["launch"]["argv"] = ["/bin/sh", "-c", "done"]
            (self.path / "files/opt/ringrift-p2p/upkeep.sh").write_text("#!/bin/sh\nesac\n")
            found = list(shell_texts.problems(self.folder))
        self.assertEqual(
            [problem.partition("cannot parse ")[2].partition(":")[0] for problem in found],
            ["the command secrets", "the daemon's command", "/opt/ringrift-p2p/upkeep.sh"],
        )

    def test_the_groups_of_nobody_are_found_with_the_os_module_of_macos(self):
        script = """import lab_macos, os, pwd
from agent.system import shell
nobody = pwd.struct_passwd(("nobody", "*", 4294967294, 4294967294, "", "/var/empty", ""))
os.setgid = os.setuid = lambda _: None
os.initgroups = lambda name, gid: print(lab_macos.unsigned(gid))
shell.become(nobody)"""
        env = dict(os.environ, PYTHONPATH=f"{ROOT}/lab/mac:{ROOT}/payload")
        said = subprocess.check_output([sys.executable, "-SBc", script], env=env)
        self.assertEqual(said, b"4294967294\n")

    def test_apples_programs_without_the_command_line_tools_are_refused(self):
        for name in ("python3", "git"):
            self.program("bin/" + name, "echo xcrun: error: invalid developer path >&2; exit 1")
        spec = dict(self.folder.prepare, source={"owner": getpass.getuser()})
        with mock.patch.object(shell, "PATH", f"{self.place}/bin"):
            python, git = mac_checks.start_problems(spec, {})
        self.assertRegex(python, "^python3 does not run as root .*xcrun.*xcode-select --install")
        self.assertRegex(git, "^git does not run")
        env = {"PATH": f"{self.place}/bin:/usr/bin:/bin"}
        done = subprocess.run(["sh", self.path / "install.sh"], env=env, capture_output=True)
        self.assertIn(b"xcode-select --install", done.stderr)

    def test_an_ifconfig_that_adds_no_alias_is_refused_whatever_its_exit_code(self):
        self.program("bin/ifconfig", "echo no room")
        absent = mock.patch.object(mac_network, "SPARE_ADDRESS", "192.0.2.99")
        with absent, mock.patch.object(shell, "PATH", f"{self.place}/bin"):
            self.assertRegex(next(mac_network.problems(self.folder)), "alias.*no room")

    def test_the_loopback_is_not_ready_without_its_address(self):
        (job,) = (one for one in self.folder.prepare["services"] if one["name"] == "loopback")
        for address, code in (("127.0.0.1", 0), ("192.0.2.99", 1)):
            done = subprocess.run([*job["ready"]["argv"][:-1], address], capture_output=True)
            self.assertEqual((done.returncode, b"no peer" in done.stderr), (code, bool(code)))

    def test_the_rehearsal_names_what_would_stop_the_fetch(self):
        source = {"path": str(self.path), "owner": getpass.getuser(), "commit": "1" * 40}
        source["repository"] = "unknown://server/code"
        folder, server = rehearsal.source_problems({"source": source})
        self.assertRegex(folder, "is not empty and not a checkout")
        self.assertRegex(server, "cannot fetch from unknown://server/code")

    def test_a_long_log_is_rotated_while_its_job_has_it_open(self):
        self.program("bin/sleep", "kill $PPID")
        script = self.path / "files/opt/ringrift-p2p/upkeep.sh"
        with open(self.place / "daemon.log", "ab", 0) as log:
            log.truncate(21 << 20)
            env = {"PATH": f"{self.place}/bin:/usr/bin:/bin"}
            subprocess.run(["sh", script, self.place, self.place], env=env)
            log.write(b"next")
        sizes = [path.stat().st_size for path in sorted(self.place.glob("daemon.*"))]
        self.assertEqual(sizes, [4, 21 << 20])

    def test_the_loopback_gets_missing_addresses_of_nodes_only(self):
        listed = "echo '\tinet 127.0.0.1 netmask 0xff000000'; echo '\tinet 127.64.0.7 netmask 0'"
        self.program("bin/ifconfig", f'[ $# -gt 1 ] || {{ {listed}; exit; }}; echo "$*"')
        unbound = '"127.64.0.7:8770", "127.127.3.9:8770", "127.0.0.2:1", "192.0.2.1:8779"'
        self.program("bin/curl", f"echo '{unbound}'")
        self.program("bin/sleep", "kill $PPID")
        script = self.path / "files/opt/ringrift-p2p/paths/loopback.sh"
        env = {"PATH": f"{self.place}/bin:/usr/bin:/bin"}
        done = subprocess.run(["sh", script, "127.65.0.1", "1"], env=env, capture_output=True)
        aliases = [line.split()[2] for line in done.stdout.decode().splitlines() if "alias" in line]
        self.assertEqual(aliases, ["127.127.3.9", "127.65.0.1"])

    def test_a_folder_does_not_undo_a_rollback(self):
        def check(commit, digest, good="old"):
            left = {"commit": commit, "digest": digest, "at": "noon", "settings": None}
            known = {"rolledBackFrom": left, "goodCommit": good, "settings": None}
            with mock.patch.object(steps.hold.versions, "fact", return_value=known):
                return steps.hold.why_held(self.folder, {})

        self.folder.prepare["source"], digest = {"commit": "bad"}, self.folder.activate["digest"]
        # A node that lacks the rest of the folder gets that, and keeps its release.
        self.assertIn("the commit bad", check("bad", "other"))
        with mock.patch.object(steps.installed_folder, "has_fleet_part", return_value=True):
            self.assertRaisesRegex(InstallError, "the commit bad", check, "bad", "other")
            self.assertRaisesRegex(InstallError, "the release", check, "bad", digest, "bad")
            self.assertIsNone(check("worse", "other"))
            self.assertIsNone(check("bad", "other", "bad"))

    def test_the_old_packages_are_accepted_after_a_rollback_of_new_ones(self):
        digest, python = self.folder.activate["digest"], sys.executable
        saved = dict(state.EMPTY, good=digest, searchPath=[str(self.place)])
        saved["rolledBackFrom"] = {"commit": None, "digest": digest, "at": "noon"}
        saved["venv"] = {"path": os.path.realpath(python), "version": "3.12"}
        self.folder.prepare["python"].update(required={}, requirements=None, user=getpass.getuser())
        programs = {"python3": saved["venv"]["path"]}
        stubs = {name: mock.Mock() for name in ("preflight", "mac_checks", "print_notes")}
        on_mac = mock.patch.multiple(steps, check=mock.Mock(return_value=programs), **stubs)
        has_rest = mock.patch.object(steps.installed_folder, "has_fleet_part", return_value=True)
        with on_mac, has_rest, mock.patch.object(state, "load", return_value=saved):
            steps.install(self.folder, end_jobs=False, only_checks=True)
            self.folder.prepare["python"]["requirements"] = {"list": ["numpy==9"]}
            with self.assertRaisesRegex(InstallError, "was rolled back"):
                steps.install(self.folder, end_jobs=False, only_checks=True)

    def test_a_failed_step_on_a_mac_quotes_no_token_of_an_address(self):
        self.folder.prepare["addressTokens"] = ["saffron-bridge"]
        pip = self.program("pip", "echo ERROR: no https://index.test/saffron-bridge/numpy/; exit 1")

        def build(run, *_):
            run.step("new venv", shell.must, [str(pip)])

        stubs = {"written_by": mock.Mock(), "launchd": mock.Mock(prepare=build)}
        on_mac = mock.patch.multiple(steps, AGENT_LOG=self.place / "log", **stubs)
        with on_mac, mock.patch.object(state, "lock", return_value=os.devnull):
            verdict = steps.prepare(self.folder, {})
        self.assertIn("ERROR: no https://index.test/", verdict["error"])
        self.assertNotIn("saffron", json.dumps(verdict))


SERVING = {"servedAgeSeconds": 1, "lastAgeSeconds": 1, "failedInARow": 0}
REFUSING = {"servedAgeSeconds": 500, "lastAgeSeconds": 1, "failedInARow": 9}


class Leader(unittest.TestCase):
    def watch(self, before, after, has_restarted=True, role="leader"):
        """`after` gives the counts for each second after the installation."""
        slept = []
        clock = mock.Mock(monotonic=lambda: sum(slept), sleep=slept.append)
        status, health = mock.Mock(), mock.Mock()
        with mock.patch.multiple(leader_check, time=clock, forwarder_status=status, health=health):
            status.summary = lambda: {"activity": {"claims": before}}
            health.health_fact.side_effect = [{"role": "leader"}, {"role": role}]
            check = leader_check.LeaderCheck("127.0.0.1", 1)
            status.summary = lambda: {"activity": {"claims": after(sum(slept))}}
            return check.run(has_restarted, "go back")

    def test_has_its_time_to_take_its_role(self):
        self.assertIsNone(self.watch(SERVING, lambda second: SERVING if second > 99 else REFUSING))

    def test_fails_if_it_refuses_also_when_the_installation_is_repeated(self):
        for before, has_restarted in ((SERVING, True), (REFUSING, False)):
            with self.assertRaisesRegex(InstallError, "refused every claim.*\ngo back"):
                self.watch(before, lambda _: REFUSING, has_restarted)

    def test_fails_if_nobody_asks_because_it_never_leads(self):
        with self.assertRaisesRegex(InstallError, "not taken its role"):
            self.watch(SERVING, lambda _: {}, role="follower")

    def test_is_not_blamed_for_busy_workers(self):
        self.assertRegex(self.watch({}, lambda _: {}), "no worker was asking")
        self.assertRegex(self.watch(SERVING, lambda _: {}), "stopped asking")


class LeaderData(unittest.TestCase):
    def fetch(self, output, former=("old",), flag="true", leaves_data=False):
        rules = json.dumps({"rules": [], "standby": {"former": former}})
        release = {"user": "team", "launch": {"environment": {"RINGRIFT_IS_COORDINATOR": flag}}}
        folder = mock.Mock(node="studio", activate={"release": release})
        folder.prepare = {"files": [{"path": "/opt/ringrift-p2p/paths/copies.json", "text": rules}]}
        with mock.patch.object(shell, "run", return_value=(0, output)):
            return leader_data.fetch(folder, leaves_data)

    def test_an_obstacle_holds_the_installation_unless_the_data_may_stay(self):
        output = 'copied a.db\n{"obstacle": "no room"}\n'
        self.assertRaisesRegex(InstallError, "no room\n.*--leave-data", self.fetch, output)
        self.assertRegex(self.fetch(output, leaves_data=True)[0], "has arrived: no room$")
        self.assertRaisesRegex(InstallError, "error: broken", self.fetch, "error: broken\n")
        self.assertEqual(self.fetch('{"obstacle": null}\n'), [])

    def test_a_follower_and_a_first_leader_fetch_nothing(self):
        self.assertEqual(self.fetch("error", flag="false") + self.fetch("error", former=()), [])


if __name__ == "__main__":
    unittest.main()
