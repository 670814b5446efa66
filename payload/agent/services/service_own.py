"""Services in containers without a supervisor: a supervisord in our venv, started by the container's start script."""
import os, time
from agent.dry_start import starters
from agent.dry_start.trial import Refused
from agent.journal import Failed
from agent.machine import inspection, start_scripts
from agent.paths import LOG_DIR, PYTHON, SERVICE, START_SCRIPTS, SUPERVISOR, SWITCH, SWITCH_JOURNAL
from agent.python import root_python
from agent.services import supervisord_socket
from agent.services.service_supervisord import Supervisord, log_of
from agent.system import contents, files
from agent.system.shell import environment, must

CONF = SUPERVISOR + "/supervisord.conf"
START = SUPERVISOR + "/start"
SOCKET = SUPERVISOR + "/socket"
OPEN, CLOSE = "# >>> ringrift-p2p >>>", "# <<< ringrift-p2p <<<"
SETTINGS = "\n".join([
    "; Managed by p2p-fleet",
    "[supervisord]",
    "logfile=%s/supervisord.log" % LOG_DIR,
    "logfile_maxbytes=1MB",
    "logfile_backups=1",
    "pidfile=%s/supervisord.pid" % SUPERVISOR,
    "identifier=ringrift-p2p",
    "user=root",
    "[unix_http_server]",
    "file=" + SOCKET,
    "chmod=0700",
    "[supervisorctl]",
    "serverurl=unix://" + SOCKET,
    "[rpcinterface:supervisor]",
    "supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface",
    "[include]",
    "files=%s/conf.d/*.conf" % SUPERVISOR,
    "",
])
# -E: ignore PYTHONPATH and PYTHONHOME, which the container's owner may have set.
STARTER = """\
#!/bin/sh
# Managed by p2p-fleet: starts our supervisord, unless it runs. After a failure, it keeps trying in the background.
answers() { [ -e %(socket)s ] && %(python)s -E -m supervisor.supervisorctl -c %(conf)s pid >/dev/null 2>&1; }
start() {
  # Two starts at once would remove each other's socket.
  flock 9 2>/dev/null
  answers && return
  rm -f %(socket)s %(folder)s/supervisord.pid
  mkdir -p %(logs)s
  # supervisord needs a temporary folder that takes files. This one is in memory; /tmp is its next choice.
  env -u SUPERVISOR_ENABLED TMPDIR=/dev/shm %(python)s -E -m supervisor.supervisord -c %(conf)s 9<&-
}
exec </dev/null
[ ! -e %(journal)s ] || answers || sh %(switch)s/start.sh recover
said=$(start 2>&1 9<%(folder)s) && exit 0
printf '%%s\\n' "$said" >&2
# The argument is the error that was logged last.
logged=$1
[ "$said" = "$logged" ] || { (printf '%%s supervisord did not start: %%s\\n' "$(date '+%%F %%T')" "$said" >>%(logs)s/supervisord.log) && logged=$said; } 2>/dev/null
[ $# = 0 ] || { sleep 5; exec %(start)s "$logged"; }
(trap '' HUP; sleep 5; exec %(start)s "$logged") >/dev/null 2>&1 &
exit 1
""" % {"python": PYTHON, "conf": CONF, "socket": SOCKET, "folder": SUPERVISOR, "start": START, "logs": LOG_DIR, "journal": SWITCH_JOURNAL, "switch": SWITCH}
# These are the SHA-256 digests of earlier starters.
EARLIER = (
    "2e6e081e508f949b26d757519329cef2c9ddb7fdd80a9bbeb81c2e170eb6cc59",
    "9169d8d647b521e1ccfd8fa75a3965b7323460af2e69b0553eecc35da276ff98",
    "061cd3a495a1a2a5ac07c246030a3cd523a129e5b9a41ffc2f4e78e588671639",
    "835f6039290dc3c413fa586c06019990523797fe7b92f49c2420f8477abcaa8c",
)
BLOCK = "\n".join([OPEN, "[ -x %s ] && %s >/dev/null 2>&1 || true" % (START, START), CLOSE, ""])


def starter() -> str:
    """-I: a start script may run in a folder of the daemon's user, from which `-m` would import."""
    python = root_python.path()
    return STARTER if python == PYTHON else STARTER.replace(PYTHON + " -E", python + " -I").replace(PYTHON, python)


def other_versions(path: str) -> tuple:
    """Returns the file's text if it is an earlier starter, or the one for the daemon's venv."""
    text = files.text_of(path)
    is_unedited = text == STARTER or files.sha(text.encode()) in EARLIER
    return (text,) if is_unedited and text != starter() else ()


# The refusal of each starter that this command has tried, or None.
TRIED = {}


def refusal() -> "Refused | None":
    """Tries the starter and the settings, if they would replace others."""
    text = starter()
    changed = [path for path, new in ((START, text), (CONF, SETTINGS)) if files.text_of(path) not in ("", new)]
    if changed and text not in TRIED:
        try:
            starters.check_supervisord(" with ".join(changed), text, SETTINGS, root_python.path())
            TRIED[text] = None
        except Refused as error:
            TRIED[text] = error
    return TRIED.get(text)


def check_starter() -> None:
    error = refusal()
    if error:
        raise error


def start_script(usual=None):
    """
    The script that the container runs at its start: one that is there, else the provider's usual one,
    which may be made. None where nothing would run it.
    """
    made = None if usual and os.path.exists(usual) else usual
    return next(filter(start_scripts.can_take_block, START_SCRIPTS), made)


def without_block(text):
    return start_scripts.without_block(text, BLOCK)


def with_block(text):
    return start_scripts.with_block(text, BLOCK)


class Own(Supervisord):
    manager = "own"

    def __init__(self, usual=None, name=SERVICE):
        self.name, self.log = name, log_of(name)
        self.conf, self.argv = CONF, [root_python.path()]
        self.path = "%s/conf.d/%s.conf" % (SUPERVISOR, name)
        self.boot = start_script(usual)
        self.ctl = [*self.argv, "-m", "supervisor.supervisorctl", "-c", CONF]

    def socket(self):
        return SOCKET

    def status(self):
        # Before its first start supervisorctl would know no more, and take longer than all else here.
        return super().status() if os.path.exists(SOCKET) else None

    def fact(self):
        fact = super().fact()
        if fact or not os.path.exists(self.path):
            return fact and dict(fact, alterations=self.alterations())
        fact = {"manager": "own", "state": "stopped", "enabled": self.enabled(), "pid": None, "startedAt": None}
        fact.update(restarts=0, detail="our supervisord does not run", boot=self.boot, stale=False)
        return dict(fact, alterations=self.alterations())

    def alterations(self):
        """Changed files of our supervisord's configuration."""
        found = [contents.alteration(CONF, SETTINGS), contents.alteration(START, starter(), "0755", earlier=other_versions(START))]
        return [one for one in found if one]

    def enabled(self):
        return bool(self.boot) and start_scripts.has_block(self.boot, BLOCK)

    def install(self, text):
        os.makedirs(LOG_DIR, exist_ok=True)
        # The firewall and a rollback need their programs all the same. `check_starter` fails the run.
        results = [] if refusal() else [files.put(CONF, SETTINGS), self.update_starter()]
        results += [self.put_program(text), self.install_boot()]
        return next((result for result in results if result), None)

    def update_starter(self) -> "tuple | None":
        check_starter()
        return contents.put_text(START, starter(), "0755", other_versions(START))

    def install_boot(self):
        if not self.boot or self.enabled():
            return None
        start_scripts.add(self.boot, BLOCK)
        return "not started at boot", "started by " + self.boot

    def owns(self, pid):
        """Processes of ours: those that run our interpreter, and their children."""
        for _ in range(64):
            if not pid:
                return False
            if inspection.argv_of(pid)[0] in (PYTHON, root_python.OWN):
                return True
            pid = inspection.stat_of(pid)[0]
        return False

    def processes(self):
        """Stops our supervisord, then its programs, by signals: supervisord itself may not respond."""
        mine = [(pid, argv) for pid, argv in inspection.processes() if argv[0] in (PYTHON, root_python.OWN) or inspection.service_of(pid)]
        return [pid for pid, argv in mine if CONF in argv] + [pid for pid, argv in mine if CONF not in argv]

    def running(self):
        """Whether supervisord answers."""
        try:
            supervisord_socket.process_info(SOCKET, self.name)
            return True
        except (OSError, ValueError):
            return False

    def main_log(self):
        return files.text_of(LOG_DIR + "/supervisord.log")[-20000:]

    def halt(self) -> None:
        if self.running():
            return self.stop()
        for pid in self.processes():
            inspection.end(pid, self.stop_seconds())
        self.end_jobs()

    def restart(self):
        if self.running():
            return super().restart()
        # Processes that outlived their supervisord would block the next ones. The daemon's are left to its own restart,
        # which waits for training.
        for pid in self.processes():
            if self.name == SERVICE or CONF in inspection.argv_of(pid) or inspection.service_of(pid):
                inspection.end(pid, self.stop_seconds())
        # It outlives this run, and must not keep the proxy's password.
        must([START], env={name: value for name, value in environment().items() if not name.lower().endswith("_proxy")}, timeout=30)
        for _ in range(50):
            if self.running():
                return self.confirm_start()
            time.sleep(0.1)
        raise Failed("our supervisord did not start; see %s/supervisord.log" % LOG_DIR)

    def remove(self):
        if self.name != SERVICE:
            return self.remove_program()
        result = None
        for pid in self.processes() if os.path.exists(CONF) else []:
            inspection.end(pid, max(30, self.stop_seconds() + 10))
            result = "running", "stopped"
        # The image's supervisord may have been killed.
        result = self.end_strays() or result
        return self.shut_down() or result

    def shut_down(self) -> "tuple | None":
        """Ends our supervisord, and removes its files and its start at boot."""
        result = None
        for pid in [pid for pid in self.processes() if CONF in inspection.argv_of(pid)]:
            inspection.end(pid, 30)
        for script in START_SCRIPTS:
            if start_scripts.remove(script, BLOCK):
                result = "present", "absent"
        return files.remove_tree(SUPERVISOR) or result

    def remove_program(self):
        """Removes one program; supervisord and the others keep running."""
        result = super().remove()
        for pid, _ in list(inspection.processes()):
            if inspection.service_of(pid) == self.name:
                inspection.end(pid, 20)
                result = "running", "stopped"
        return result
