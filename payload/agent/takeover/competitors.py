"""Finds and reports old managers of the daemon. With takeover it disables them, and leaving restores them."""
import os, re
from agent import state
from agent.journal import say
from agent.network import ports
from agent.paths import PYTHON, SERVICE, START_SCRIPTS
from agent.services import services
from agent.system import files, foreign_files, inspection
from agent.system.shell import run
from agent.takeover import dependents, old_lines, old_programs

SCRIPTS = (
    r"p2p_orchestrator(\.py)?", r"ensure_p2p_running\.sh", r"p2p_keepalive\.(sh|py)", r"p2p_supervisor\.(py|sh)", r"p2p_watchdog\.py",
    r"node_resilience\.py", r"universal_keepalive\.py", r"vast_keepalive\.py", r"p2p_recovery_cron\.sh", r"vast_orchestrator_cron\.sh",
    r"cluster_watchdog\.py", r"cluster_supervisor\.py", r"start_p2p_\w+\.(sh|py)", r"start_coordinator\.sh", r"launch_local_p2p\.py",
    r"ringrift-p2p-start(\.sh)?", r"unified_node_health\.py", r"cluster_join\.sh",
)
OLD = re.compile(r"(?<![\w.-])(%s)(?![\w-])" % "|".join(SCRIPTS))
# How these names begin. Few texts have one, and only those are worth the regular expression.
BEGINNINGS = tuple(script.partition("\\")[0].partition("(")[0] for script in SCRIPTS)
OF_RINGRIFT = ("p2p", "p2p-orchestrator", "p2p-universal", "supervisor", "keepalive", "keepalive-vast", "resilience")
UNITS = {name + end for name in ["ringrift-" + one for one in OF_RINGRIFT] + ["unified-node-health"] for end in (".service", ".timer")}
UNIT_DIRS = ["/etc/systemd/system", "/usr/local/lib/systemd/system", "/lib/systemd/system", "/usr/lib/systemd/system"]
CRONTABS = ["/etc/crontab", "/etc/cron.d/*", "/var/spool/cron/crontabs/*", "/var/spool/cron/*"]
STARTERS = ["/etc/rc.local", "/root/.bashrc", "/root/.profile", "/root/.bash_profile", "/home/*/.bashrc", "/home/*/.profile", "/home/*/.bash_profile"] + START_SCRIPTS


def find_old(text):
    return OLD.search(text) if any(beginning in text for beginning in BEGINNINGS) else None


def units():
    """Units that are enabled or active, or that other units would start."""
    if inspection.init() != "systemd":
        return []
    names = set()
    for folder in UNIT_DIRS:
        found = {name for name in (os.listdir(folder) if os.path.isdir(folder) else []) if name.endswith((".service", ".timer")) and "@." not in name}
        names |= found & UNITS
        if folder.startswith(("/etc", "/usr/local")):
            names |= {name for name in found - {SERVICE + ".service"} if find_old(files.text_of("%s/%s" % (folder, name)))}
    if not names:
        return []
    code, output = run(["systemctl", "show", "-p", "Id,ActiveState,UnitFileState," + dependents.PROPERTIES] + sorted(names), quiet=True, timeout=15)
    found = []
    for block in output.strip().split("\n\n"):
        now = dict(line.split("=", 1) for line in block.splitlines() if "=" in line)
        name = now.get("Id")
        active, enabled = now.get("ActiveState") in ("active", "activating"), now.get("UnitFileState") == "enabled"
        others = sorted(dependents.named(now) - names) if now.get("UnitFileState") != "masked" else []
        if enabled or (active or others) and not dependents.is_idle(name, now):
            found.append({"kind": "unit", "id": name, "detail": "%s, %s" % (now["ActiveState"], now["UnitFileState"])})
            found[-1].update({"dependents": others} if others else {})
    return found


def lines(kind, patterns):
    """Lines of crontabs and start scripts that start the daemon or a watcher of it."""
    found = []
    for path in sorted({path for pattern in patterns for path in files.matching(pattern) if os.path.isfile(path)}):
        text = files.text_of(path)
        for number, line in enumerate(text.split("\n") if find_old(text) else [], 1):
            if old_lines.is_code(line) and OLD.search(line):
                # The whole line may contain tokens, so only the script's name is reported.
                found.append({"kind": kind, "id": "%s:%d" % (path, number), "detail": "starts " + OLD.search(line).group(1)})
    return found


def programs():
    return old_programs.find(find_old)


def runs_old(argv):
    """True when one argument is the path of such a script; an argument that only mentions one does not count."""
    names = [os.path.basename(word) for word in argv[:4]]
    return any(OLD.fullmatch(name) for name in names if name.startswith(BEGINNINGS))


def lone_processes(units_found):
    """Daemons and watchers that belong neither to a unit of the list nor to a service of ours."""
    ours, found = services.here(), []
    listed = {unit["id"] for unit in units_found}
    for pid, argv in inspection.processes():
        if pid == os.getpid() or argv[0] == PYTHON or not runs_old(argv):
            continue
        unit = ports.unit_of(pid)
        if unit in listed or inspection.is_team_process(pid) or any(service.owns(pid) for service in ours):
            continue
        parent = inspection.stat_of(pid)[0]
        above = os.path.basename((inspection.quiet_read("/proc/%d/comm" % (parent or 0)) or b"?").decode().strip())
        found.append({"kind": "process", "id": str(pid), "detail": "%s, started by %s" % (ports.name_of(pid), above)})
    return found


def find():
    by_unit = units()
    return by_unit + lines("cron", CRONTABS) + lines("starter", STARTERS) + programs() + lone_processes(by_unit)


# How others started the daemon, without options and variables that may contain a secret.
OPTIONS = ("--node-id", "--host", "--port", "--advertise-host", "--advertise-port", "--peers", "--ringrift-path")
VARIABLES = ("RINGRIFT_NODE_ID", "RINGRIFT_P2P_VOTERS", "RINGRIFT_P2P_BOOTSTRAP_SEEDS")


def told(pid, argv):
    """A daemon's settings, from its command line and its environment."""
    found = {}
    for word, following in zip(argv, argv[1:] + [""]):
        name, given, value = word.partition("=")
        if name in OPTIONS:
            found[name] = value if given else following
    for entry in (inspection.quiet_read("/proc/%d/environ" % pid) or b"").decode("utf-8", "replace").split("\0"):
        name, _, value = entry.partition("=")
        if name in VARIABLES:
            found[name] = value
    return found


def old_daemon(pids):
    """How a daemon that is not ours was started; None where none of these processes is a daemon."""
    for pid in pids:
        argv = inspection.argv_of(pid) if pid else []
        if any(os.path.basename(word) == "p2p_orchestrator.py" for word in argv[:4]):
            return {
                "manager": ports.unit_of(pid), "user": files.owner_name(os.stat("/proc/%d" % pid).st_uid),
                "folder": os.readlink("/proc/%d/cwd" % pid), "told": told(pid, argv),
            }
    return None


def disable(one):
    """Disables one; returns what is needed to enable it again."""
    kind, name = one["kind"], one["id"]
    if kind == "unit":
        dependents.disable(name)
    elif kind in ("cron", "starter"):
        change = old_lines.in_crontab if kind == "cron" else old_lines.in_script
        foreign_files.edit(name.rsplit(":", 1)[0], lambda text: change(text, OLD))
    elif kind == "program":
        old_programs.disable(name, find_old)
    else:
        inspection.end(int(name), 10)


def take_over():
    found = find()
    for one in sorted(found, key=lambda one: one["kind"] == "process"):
        # Recorded first, so that leaving can undo it even if this run is interrupted here.
        memory = state.load()
        if one not in memory["takeover"]:
            memory["takeover"].append(one)
            state.save(memory)
        if one["kind"] != "process" or inspection.stat_of(int(one["id"]))[1] is not None:
            disable(one)
    return ("%d old managers" % len(found), "disabled: " + ", ".join(one["id"] for one in found)) if found else None


def give_back():
    """Enables again what take_over disabled; processes without a manager cannot be restored."""
    memory = state.load()
    for one in memory["takeover"]:
        kind, name, detail = one["kind"], one["id"], one["detail"]
        if kind == "unit":
            dependents.restore(name, "enabled" in detail.split(", ")[1:], detail.startswith("activ"))
        elif kind in ("cron", "starter"):
            foreign_files.edit(name.rsplit(":", 1)[0], old_lines.restored)
        elif kind == "program":
            old_programs.restore(name, find_old)
        else:
            say("not restored:", one)
    result = ("%d old managers disabled" % len(memory["takeover"]), "restored") if memory["takeover"] else None
    memory["takeover"] = []
    state.save(memory)
    return result
