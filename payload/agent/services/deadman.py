"""Dead-man timer: undoes a change that may cut off the controller, unless the controller connects again in time."""
import json, os, sys
from agent.journal import Failed
from agent.machine import inspection
from agent.machine.inspection import quiet_read
from agent.paths import STATE
from agent.system import files
from agent.system.shell import environment, must, run

FOLDER = STATE + "/deadman"
WAIT = "import subprocess,sys,time;time.sleep(float(sys.argv[1]));subprocess.call(['/bin/sh',sys.argv[2]])"


def unit(name):
    return "ringrift-p2p-deadman-%s" % name


def arm(name, undo, seconds):
    """`undo` is sh text. Arming it again restarts the timer. It does not depend on the SSH session."""
    import subprocess
    try:
        disarm(name)
    except Failed:
        # An earlier timer of this name no longer matters.
        pass
    files.make_dirs(FOLDER)
    script = "%s/%s.sh" % (FOLDER, name)
    # The mark is written first, so that disarming while the undo runs reports that it is too late.
    files.write(script, ("#!/bin/sh\n: > %s/%s.fired\n%s\n" % (FOLDER, name, undo)).encode(), 0o700)
    if inspection.init() == "systemd":
        must(["systemd-run", "--quiet", "--collect", "--unit=" + unit(name), "--on-active=%d" % seconds, "--timer-property=AccuracySec=1s", "/bin/sh", script])
        return "off", "undoes %s in %d s" % (name, seconds)
    child = subprocess.Popen(
        [sys.executable, "-IBc", WAIT, str(seconds), script], start_new_session=True, cwd="/", env=environment(),
        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
    )
    files.write("%s/%s.json" % (FOLDER, name), json.dumps([child.pid, born(child.pid)]).encode(), 0o600)
    return "off", "undoes %s in %d s" % (name, seconds)


def born(pid):
    """A process's start time in ticks since boot; None when it has ended, also if it was not reaped yet."""
    fields = (quiet_read("/proc/%d/stat" % pid) or b"").decode("utf-8", "replace").rpartition(")")[2].split()
    return int(fields[19]) if len(fields) > 19 and fields[0] != "Z" else None


def disarm(name):
    """Returns None when it was not armed. Raises Failed when it had already fired, or was lost in a reboot."""
    import signal
    script = "%s/%s.sh" % (FOLDER, name)
    if not os.path.exists(script):
        return None
    if inspection.init() == "systemd":
        waiting = run(["systemctl", "is-active", unit(name) + ".timer"], quiet=True)[0] == 0
        run(["systemctl", "stop", unit(name) + ".timer"])
    else:
        try:
            pid, began = json.loads(files.text_of("%s/%s.json" % (FOLDER, name)))
        except ValueError:
            pid, began = 0, None
        waiting = bool(pid) and began is not None and born(pid) == began
        if waiting:
            os.killpg(pid, signal.SIGKILL)
    fired = os.path.exists("%s/%s.fired" % (FOLDER, name))
    for end in ("sh", "json", "fired"):
        files.remove_tree("%s/%s.%s" % (FOLDER, name, end))
    if fired:
        raise Failed("%s had already been undone" % name)
    if not waiting:
        raise Failed("%s: the timer was lost in a reboot of the host and did not fire" % name)
    return "armed", "off"


def armed():
    """Names of timers that are waiting, or have fired and were not reported yet."""
    return sorted(name[:-3] for name in os.listdir(FOLDER) if name.endswith(".sh")) if os.path.isdir(FOLDER) else []


def disarm_all():
    """Removes all timers, when the host leaves."""
    names = armed()
    for name in names:
        try:
            disarm(name)
        except Failed:
            continue
    return ("armed", "off") if names else None
