"""
Smoke-tests new start scripts by having them start a dummy program in a scratch folder. There are
three kinds: the launcher (which starts the daemon), a service's `run` script, and supervisord's.
"""

from __future__ import annotations

import json

from agent.dry_start.trial import PASSED, Refused, Trial, daemon_user
from agent.machine import inspection
from agent.paths import CURRENT, LOG_DIR, PYTHON, SECRET_ENV, SUPERVISOR, SWITCH
from agent.system import files

LAUNCHER = CURRENT + "/run"
DUMMY_DAEMON = f"""\
import os, sys
assert sys.argv[1:] == ["an argument"], "the daemon would not get its arguments"
assert os.environ.get("PLAIN"), "the daemon would not get its variables"
assert os.environ.get("HIDDEN"), "the daemon would not get its secret variables"
print({PASSED!r})
"""
# Sets the open-file limit as launchd does, or the launcher may request more than macOS allows.
WITH_FILE_LIMIT = 'ulimit -n 10240 2>/dev/null; exec "$0"'
WITHOUT_SIGNALS = """\
import os, runpy, sys
def refuse(*_):
    raise PermissionError
os.kill = os.killpg = refuse
runpy.run_path(sys.argv[1], run_name="__main__")
"""
# supervisord daemonizes first, so wait for the marker file ($1) that its dummy program creates.
UNTIL_STARTED = f'"$0" || exit; until [ -e "$1" ]; do sleep 0.2; done; echo {PASSED}'


def check_launcher(text: str) -> None:
    """Raises Refused if `text` is a changed launcher that would not start the daemon."""
    user = daemon_user()
    if user is None or files.text_of(LAUNCHER) == text:
        return
    release = json.loads(files.text_of(CURRENT + "/release.json"))
    with Trial(LAUNCHER, user) as trial:
        secret = trial.write("secret-env-", '{"HIDDEN": "1"}')
        text = text.replace(SECRET_ENV, secret).replace(SWITCH, trial.folder + "/switch")
        launcher = trial.write_script("run", text)
        # RingRift's scripts kill processes by name, so the dummy is not named like the daemon.
        trial.write("service/scripts/p2p/stand_in.py", DUMMY_DAEMON)
        search_path = release.get("launch", {}).get("environment", {}).get("PATH", "")
        release["secrets"] = {secret: ""}
        release["launch"] = {
            "argv": [PYTHON, "-ISB", "scripts/p2p/stand_in.py", "an argument"],
            "workingDirectory": trial.folder + "/service",
            "environment": {"PATH": search_path, "PLAIN": "1"},
        }
        # Under supervisord the launcher kills leftover jobs, so test it with signals disabled.
        if release.get("manager") in ("supervisord", "own"):
            trial.write("release.json", json.dumps(release))
            trial.run([PYTHON, "-IBc", WITHOUT_SIGNALS, launcher])
            release["manager"] = None
        trial.write("release.json", json.dumps(release))
        trial.run(["/bin/sh", "-c", WITH_FILE_LIMIT, launcher])


def working_launcher(text: str) -> str:
    """Returns this launcher, or the installed one if it fails the test, so that rollbacks work."""
    try:
        check_launcher(text)
    except Refused:
        return files.text_of(LAUNCHER) or text
    return text


def check_runner(path: str, text: str, user: str) -> None:
    """Raises Refused unless a service's `run` script, rendered to start `trial.ECHO`, works."""
    with Trial(path, user) as trial:
        trial.run([trial.write_script("run", text)], ["/bin/sh", "-c", ":"])


def check_supervisord(path: str, starter: str, settings: str, python: str) -> None:
    """Raises Refused unless the script `starter` starts a supervisord that can run a program."""
    with Trial(path, "root") as trial:

        def relocate(text: str) -> str:
            for folder in (SUPERVISOR, LOG_DIR, SWITCH):
                text = text.replace(folder, trial.folder)
            return text

        conf, mark = trial.write("supervisord.conf", relocate(settings)), trial.folder + "/started"
        program = f"[program:trial]\ncommand=touch {mark}\nstartsecs=0\n"
        trial.write("conf.d/trial.conf", program + "stdout_logfile=NONE\nstderr_logfile=NONE\n")
        start = trial.write_script("start", relocate(starter))
        control = [python, "-IBc", "import supervisor"]
        try:
            trial.run(["/bin/sh", "-c", UNTIL_STARTED, start, mark], control)
        finally:
            for pid, argv in list(inspection.processes()):
                if conf in argv or start in argv:
                    inspection.end(pid, 5)
