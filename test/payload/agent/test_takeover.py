"""What a takeover takes for a manager of the daemon, and what it checks before a stop."""

import errno
import os
import pwd
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

from private import needs_root

from agent import paths, state
from agent.journal import Run
from agent.system import files
from agent.takeover import (
    commands,
    competitors,
    old_lines,
    old_loops,
    old_units,
    ownership,
    succession,
    way_back,
)

DAEMON = "python3 scripts/p2p_orchestrator.py --node-id $(hostname)"


class InFolder(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.top = Path(folder.name).resolve()
        self.top.chmod(0o755)

    def write(self, name, text=""):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return str(path)


class Managers(InFolder):
    def behind_wrappers(self, text):
        self.write("inner", "#!/usr/bin/env bash\n" + text)
        outer = self.write("outer.sh", 'exec "$(dirname "$0")/inner" >> /tmp/log 2>&1')
        reading = commands.Reading(f"flock -n /tmp/lock {outer}")
        return bool(reading.manages), reading.others

    def test_that_do_nothing_else_are_found_behind_wrappers(self):
        for text in (
            f"while true; do\n  {DAEMON}\n  sleep 5\ndone",
            f"screen -dmS node bash -c 'cd ~/x; {DAEMON}'",
            f"tmux new -d -s node '{DAEMON}'",
            f"conda run -n ml {DAEMON}",
            f'say() {{ echo "$1"; }}\ncase $1 in\n  start) say on; nohup {DAEMON} & ;;\nesac',
            'MAIN=scripts/p2p_orchestrator.py\nsudo -u ubuntu "$PY" -u "$MAIN"',
            "source venv/bin/activate; python -m scripts.p2p_orchestrator",
            "curl -sf localhost:8770/health || systemctl restart ringrift-p2p",
            "kill $(pgrep -f '[p]2p_orchestrator')",
            "fuser -k 8770/tcp",
        ):
            self.assertEqual(self.behind_wrappers(text), (True, []), text)

    def test_with_other_work_name_it(self):
        for other, name in (
            ("nohup python3 scripts/master_loop.py &", "master_loop.py"),
            ("rsync -a data/ backup:", "rsync"),
            ("pkill -f selfplay", "pkill"),
            ("rm -rf /tmp/games", "rm"),
        ):
            self.assertEqual(self.behind_wrappers(f"{other}\n{DAEMON}"), (True, [name]))

    def test_do_not_include_what_only_mentions_the_daemon(self):
        for text in (
            f"# {DAEMON}",
            "gzip logs/p2p_orchestrator.log",
            "pgrep -f p2p_orchestrator.py || echo down",
            "systemctl restart ringrift-p2p-node",
            'exec "$0"',
        ):
            self.assertFalse(self.behind_wrappers(text)[0], text)

    def test_in_a_crontab_are_disabled_only_without_other_work(self):
        self.write("start", "#!/bin/sh\n" + DAEMON)
        pure, mixed = (
            "@reboot $TOP/start\n",
            "* * * * * cd $TOP && ./start; python master_loop.py\n",
        )
        text = f"TOP={self.top}\n{pure}{mixed}"
        disabled = old_lines.disabled("cron", "/var/spool/cron/crontabs/root", text)
        self.assertEqual(disabled, text.replace(pure, old_lines.COMMENT + pure))

    def test_include_the_timer_of_a_watchdog_but_not_the_unit_of_the_loop(self):
        self.write("check.service", "[Service]\nExecStart=-/usr/bin/pkill -f p2p_orchestrator")
        self.assertTrue(old_units.reading_of(self.write("check.timer", "[Timer]")).manages)
        loop = "Description=Feeds p2p_orchestrator.py\nExecStart=python scripts/master_loop.py"
        for name in ("loop.service", "ringrift-supervisor.service"):
            self.assertIsNone(old_units.reading_of(self.write(name, loop)).manages)

    def test_include_linked_units_and_instances_but_no_second_name_of_a_packages_unit(self):
        self.write("etc/own.service")
        links = {"sshd": "lib/ssh", "same": "lib/same", "p2p@a": "lib/p2p@", "p2p": "opt/daemon"}
        for name, target in links.items():
            os.symlink(self.write(target + ".service"), self.top / f"etc/{name}.service")
        folders = {"TEAM_FOLDERS": [f"{self.top}/etc"], "SYSTEM_FOLDERS": [f"{self.top}/lib"]}
        with mock.patch.multiple(old_units, **folders):
            names = sorted(Path(name).stem for name in old_units.unit_files())
        self.assertEqual(names, ["own", "p2p", "p2p@a", "same"])


class OnMac(InFolder):
    def setUp(self):
        super().setUp()
        matching = files.matching
        below_top = mock.patch.object(files, "matching", lambda one: matching(f"{self.top}{one}"))
        below_top.start()
        self.addCleanup(below_top.stop)

    def starters(self):
        return [one["id"] for one in competitors.lines("starter", competitors.STARTERS)]

    def test_the_profiles_of_its_users_are_searched(self):
        names = (".bash_profile", ".zprofile", ".zshrc")
        profiles = [self.write("Users/ann/" + name, f"nohup {DAEMON} &") for name in names]
        self.assertEqual(self.starters(), [path + ":1" for path in profiles])

    def test_a_profile_finds_scripts_in_its_own_home(self):
        (reading,) = old_lines.in_script("/Users/ann/.zshrc", DAEMON).values()
        self.assertEqual(reading.variables["HOME"], "/Users/ann")

    def test_a_profile_that_macos_withholds_fails_no_probe(self):
        self.write("Users/ann/.zshrc")
        with mock.patch.object(files, "read", side_effect=OSError(errno.EPERM, "in iCloud")):
            self.assertEqual((self.starters(), old_loops.configured()), ([], []))

    def test_a_profile_that_only_zsh_can_parse_keeps_its_structure(self):
        path = "/Users/ann/.zshrc"
        text = "for file (~/.zsh/*(N)) source $file\n"
        text += f"if ! pgrep -f p2p_orchestrator.py; then\n  {DAEMON} &!\nfi\n"
        edited = old_lines.disabled("starter", path, text)
        self.assertNotIn(old_lines.COMMENT, edited)
        self.assertEqual(old_lines.managers("starter", path, edited), {})
        self.assertEqual(old_lines.restored(edited), text)


class Successors(InFolder):
    def fact(self, user="nobody", folder="old", started=None):
        old = {"user": "root", "folder": f"{self.top}/old/ai-service", "startedAt": started}
        with mock.patch.object(succession, "place_of", return_value=None):
            return succession.fact(f"{self.top}/{folder}/ai-service", user, old)

    @needs_root
    def test_get_roots_files_but_not_what_a_link_among_them_points_to(self):
        lock, outside = self.write("old/ai-service/p2p_state/a.db"), self.write("outside")
        os.symlink(outside, lock + ".link")
        self.assertEqual(self.fact()["foreign"]["owner"], "root")
        temporary = self.write("tmp/ringrift_coordination/queue.db")
        os.symlink(outside, self.top / "tmp/ringrift_link")
        with mock.patch.object(ownership, "TEMPORARY", [f"{self.top}/tmp/ringrift*"]):
            ownership.give_data(f"{self.top}/old/ai-service", "nobody", "root")
        self.assertEqual(Path(temporary).owner(), "nobody")
        self.assertIsNone(self.fact()["foreign"])
        self.assertEqual((Path(lock).owner(), Path(outside).owner()), ("nobody", "root"))

    @needs_root
    def test_are_not_held_for_files_made_after_a_chown_by_hand(self):
        self.write("old/ai-service/scripts/p2p_orchestrator.py")
        self.write("old/ai-service/logs/late.log")
        self.assertIsNone(self.fact(started=time.time() - 600)["foreign"])
        self.assertIsNotNone(self.fact(started=time.time())["foreign"])

    @needs_root
    def test_cannot_work_below_a_closed_folder(self):
        (self.top / "old").mkdir(0o700)
        self.assertEqual(self.fact()["closed"], f"{self.top}/old")

    def test_leave_data_behind_until_it_is_moved(self):
        self.write("old/ai-service/data/daemon.lock")
        self.assertIsNone(self.fact("root", "new")["leftBehind"])
        self.write("old/ai-service/models/best.pth")
        left = {"path": "models/best.pth", "canRename": True}
        self.assertEqual(self.fact("root", "new")["leftBehind"], left)
        (self.top / "old").rename(self.top / "new")
        (self.top / "old").symlink_to("new")
        self.assertIsNone(self.fact("root", "new")["leftBehind"])

    @needs_root
    def test_get_our_folders_and_secrets_except_those_of_roots_services(self):
        events = Path(paths.BASE, "follows/events")
        events.parent.mkdir(parents=True)
        events.touch()
        identity, token = self.write("identity"), self.write("token")
        spec = {
            "python": {"user": "nobody"},
            "files": [{"path": f"{events.parent}/README", "owner": "nobody"}],
            "services": [{"user": "root", "secrets": {token: ""}}],
        }
        with mock.patch.object(state, "load", return_value={"secrets": [identity, token]}):
            ownership.give_own_files(spec, "root")
        owners = [os.stat(path).st_uid for path in (events.parent, events, identity, token)]
        self.assertEqual(owners, [pwd.getpwnam("nobody").pw_uid] * 3 + [0])

    @needs_root
    def test_get_the_observers_records(self):
        record = Path(paths.OBSERVER, "daemon.json.lock")
        record.parent.mkdir(parents=True, exist_ok=True)
        self.addCleanup(files.remove_tree, paths.OBSERVER)
        record.touch()
        switch = {"path": paths.OBSERVER + "/switch", "owner": "nobody"}
        ownership.give_own_files({"python": {"user": "nobody"}, "files": [switch]}, None)
        self.assertEqual([record.parent.owner(), record.owner()], ["nobody"] * 2)


SERVER = """import http.server
class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\nContent-Length: 2\\r\\n\\r\\n{}")
server = http.server.HTTPServer(("127.0.0.1", 0), Health)
print(server.server_port, flush=True)
server.serve_forever()
"""


class WayBack(InFolder):
    def answers(self, program, memory):
        argv = [sys.executable, self.write("scripts/" + program, SERVER)]
        with subprocess.Popen(argv, stdout=subprocess.PIPE) as server, mock.patch("sys.stdout"):
            try:
                run, port = Run("absent", "h1"), int(server.stdout.readline())
                with mock.patch.object(state, "load", return_value=memory):
                    way_back.check_return(run, {"port": port, "deadlineSeconds": 0})
                return run.verdict().get("oldDaemonAnswers")
            finally:
                server.kill()

    def test_it_asks_for_a_daemon_only_where_one_ran(self):
        ran = {"oldDaemon": {"user": "root"}}
        self.assertIs(self.answers("p2p_orchestrator.py", ran), True)
        self.assertIs(self.answers("another.py", ran), False)
        self.assertIsNone(self.answers("another.py", {}))
