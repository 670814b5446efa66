"""What kind of host this is."""
import fcntl, os, struct, time
from agent.machine import image_supervisord
from agent.macos import IS_MAC, launchctl, process_table
from agent.paths import PYTHON, SUPPORT, TEAM_PREFIX
from agent.system.files import read, text_of
from agent.system.packages import which


def processes():
    """(pid, argv) of every process; for naming them, never for judging health."""
    if IS_MAC:
        yield from ((one.pid, one.argv) for one in process_table.table().values())
        return
    for name in os.listdir("/proc"):
        if name.isdigit():
            argv = [part.decode("utf-8", "replace") for part in (quiet_read("/proc/%s/cmdline" % name) or b"").split(b"\0")]
            if argv[0]:
                yield int(name), argv[:-1] or argv


def quiet_read(path):
    try:
        return read(path)
    except OSError:
        return None


def stat_of(pid):
    """(parent, start time in seconds since 1970); (None, None) when it has ended, also if it was not reaped yet."""
    if IS_MAC:
        process = process_table.find(pid)
        return (process.parent, process.started) if process else (None, None)
    try:
        fields = (quiet_read("/proc/%d/stat" % pid) or b"").decode("utf-8", "replace").rpartition(")")[2].split()
        if fields[0] == "Z":
            return None, None
        btime = next(line.split()[1] for line in text_of("/proc/stat").splitlines() if line.startswith("btime"))
        return int(fields[1]), int(btime) + int(fields[19]) / os.sysconf("SC_CLK_TCK")
    except (IndexError, StopIteration, ValueError):
        return None, None


def argv_of(pid):
    if IS_MAC:
        process = process_table.find(pid)
        return (process.argv if process else []) + [""]
    return (quiet_read("/proc/%d/cmdline" % pid) or b"").decode("utf-8", "replace").split("\0")


def environ_of(pid: int) -> list:
    """Returns the variables with which a process was started, as NAME=value."""
    if IS_MAC:
        return process_table.environment(pid)
    return os.fsdecode(quiet_read("/proc/%d/environ" % pid) or b"").split("\0")


def link_of(pid: int, name: str) -> str:
    """Returns the path behind a process's `cwd` or `fd/N`; / if it is unknown."""
    try:
        return process_table.path_of(pid, os.path.basename(name)) if IS_MAC else os.readlink("/proc/%d/%s" % (pid, name))
    except OSError:
        return "/"


def uid_of(pid: int) -> int:
    process = IS_MAC and process_table.find(pid)
    return process.uid if process else os.stat("/proc/%d" % pid).st_uid


def service_of(pid):
    """Name of our support service that a process belongs to, from its environment."""
    if IS_MAC:
        # macOS hides the environment of some programs, so launchd is asked.
        family = lineage(pid)
        names = [label.partition("com.ringrift.p2p-")[2] for label, (first, _) in launchctl.system_jobs().items() if first in family]
        return next(("ringrift-p2p-" + name for name in names if name and os.path.isdir(SUPPORT + "/" + name)), None)
    for entry in environ_of(pid) if pid else []:
        if entry.startswith("RINGRIFT_P2P_SERVICE="):
            return entry.partition("=")[2]
    return None


def is_team_process(pid: "int | None") -> bool:
    """True for a process of one of the team's services."""
    return (service_of(pid) or "").startswith("ringrift-p2p-" + TEAM_PREFIX)


def is_support_process(pid: "int | None") -> bool:
    return bool(service_of(pid)) and not is_team_process(pid)


def end(pid, seconds):
    """SIGTERM, and SIGKILL after some seconds; the start time makes sure that it is still the same process."""
    import signal
    began = stat_of(pid)[1]
    for number, wait in ((signal.SIGTERM, seconds * 10), (signal.SIGKILL, 50)):
        for turn in range(wait):
            if began is None or stat_of(pid)[1] != began:
                return
            if turn == 0:
                os.kill(pid, number)
            time.sleep(0.1)


def lineage(pid: "int | None") -> list:
    """A process and its ancestors."""
    found = []
    while pid and pid not in found:
        found.append(pid)
        fields = (quiet_read("/proc/%d/stat" % pid) or b"").rpartition(b")")[2].split()
        pid = int(fields[1]) if fields else stat_of(pid)[0]
    return found


def is_daemon(argv: list) -> bool:
    """Ours: no other runs on our venv."""
    return argv[:2] == [PYTHON, "scripts/p2p_orchestrator.py"]


# (expiry, result) of `find_supervisord`: a probe asks many times, and each search reads all processes.
FOUND = [(0.0, None)]


def find_supervisord() -> tuple:
    found = [(pid, argv) for pid, argv in processes() if image_supervisord.is_supervisord(argv) and image_supervisord.is_root(pid)]
    found = [(pid, argv, image_supervisord.conf_of(pid, argv)) for pid, argv in found]
    for pid, argv, conf in found:
        if conf and image_supervisord.takes_commands(conf, argv):
            if image_supervisord.takes_programs(conf):
                return True, argv, conf
        # It would start our daemon again and again beside one of another supervisor.
        elif conf and any(is_daemon(words) and stat_of(child)[0] == pid for child, words in processes()):
            return True, argv, conf
    return next(((False, argv, conf) for _, argv, conf in found if conf), (False, [], None))


def supervisord() -> tuple:
    """(whether it can run our services, command line, configuration file or None) of the machine's own supervisord."""
    if time.monotonic() >= FOUND[0][0]:
        FOUND[0] = time.monotonic() + 1, find_supervisord()
    return FOUND[0][1]


def init():
    if IS_MAC:
        return "launchd"
    if os.path.isdir("/run/systemd/system") and which("systemctl"):
        return "systemd"
    return "supervisord" if supervisord()[0] else "none"


def tun_opens():
    """Whether a TUN device can be opened. /dev/net/tun may exist and not be usable."""
    try:
        handle = os.open("/dev/net/tun", os.O_RDWR)
    except OSError:
        return False
    try:
        # TUNSETIFF with IFF_TUN | IFF_NO_PI; closing the file removes the device.
        fcntl.ioctl(handle, 0x400454CA, struct.pack("16sH22x", b"p2pprobe%d", 0x1001))
        return True
    except OSError:
        return False
    finally:
        os.close(handle)


def is_container():
    if any(os.path.exists(path) for path in ("/.dockerenv", "/run/.containerenv", "/run/systemd/container")):
        return True
    return b"container=" in (quiet_read("/proc/1/environ") or b"")


def os_name():
    for line in text_of("/etc/os-release").splitlines():
        if line.startswith("PRETTY_NAME="):
            return line.split("=", 1)[1].strip('"')
    return "%s %s" % (os.uname().sysname, os.uname().release)
