"""Finds and reports old managers of the daemon. With takeover it disables them, and leaving restores them."""
import errno, os
from agent import state
from agent.jobs import running_jobs
from agent.machine import inspection
from agent.network import ports
from agent.paths import START_SCRIPTS
from agent.system import files, foreign_files
from agent.takeover import commands, dependents, old_jobs, old_lines, old_processes, old_programs, old_units

CRONTABS = ["/etc/crontab", "/etc/cron.d/*", "/var/spool/cron/crontabs/*", "/var/spool/cron/*", "/usr/lib/cron/tabs/*"]
STARTERS = ["/etc/rc.local", "/root/.bashrc", "/root/.profile", "/root/.bash_profile", "/home/*/.bashrc", "/home/*/.profile", "/home/*/.bash_profile"] + START_SCRIPTS
STARTERS += ["/Users/*/" + name for name in (".bashrc", ".profile", ".bash_profile", ".zshrc", ".zprofile")]


def readable_text(path: str) -> str:
    """Returns no text for a file that macOS withholds even from root, such as a profile that is linked into iCloud."""
    try:
        return files.text_of(path)
    except PermissionError as error:
        if error.errno != errno.EPERM:
            raise
        return ""


def lines(kind, patterns):
    """Lines of crontabs and start scripts that start the daemon or a watcher of it."""
    found = []
    for path in sorted({path for pattern in patterns for path in files.matching(pattern) if os.path.isfile(path)}):
        for number, reading in old_lines.managers(kind, path, readable_text(path)).items():
            place = "%s:%d" % (path, number + 1)
            # The whole line may contain tokens, so only the script's name is reported.
            found.append({"kind": kind, "id": place, "detail": "starts " + reading.manages, **commands.other_work(reading.others, place)})
    return found


def survey() -> dict:
    """Returns the facts `competitors`, which a takeover disables, and `keptManagers`, which do other work too."""
    processes = old_processes.foreign_processes()
    loops = [pid for pid, argv in processes.items() if commands.LOOP in map(running_jobs.stem_of, running_jobs.programs_of(argv))]
    by_unit = old_units.find(set(map(ports.unit_of, loops)))
    found = by_unit + lines("cron", CRONTABS) + lines("starter", STARTERS) + old_programs.managers() + old_processes.find({unit["id"] for unit in by_unit})
    found = old_jobs.with_jobs(found)
    holders = set()
    for pid in (pid for pid, argv in processes.items() if old_processes.is_daemon(argv)):
        holders |= {ports.unit_of(pid), old_processes.environment_of(pid).get("SUPERVISOR_PROCESS_NAME"), *map(str, inspection.lineage(pid))}
    kept = [{"file": one["file"], "why": one["why"], "runsDaemon": one.get("name", one["id"]) in holders} for one in found if "why" in one]
    return {"competitors": [one for one in found if "why" not in one], "keptManagers": kept}


def find():
    return survey()["competitors"]


def disable(one):
    """Disables one; returns what is needed to enable it again."""
    kind, name = one["kind"], one["id"]
    if kind == "unit":
        dependents.disable(name)
    elif kind in ("cron", "starter"):
        path = name.rsplit(":", 1)[0]
        foreign_files.edit(path, lambda text: old_lines.disabled(kind, path, text))
    elif kind == "launchd":
        old_jobs.disable(one)
    elif kind == "program":
        old_programs.disable(name)
    else:
        inspection.end(int(name), 10)


def take_over():
    found = find()
    # A daemon that somebody starts beside ours is not one to bring back.
    if not state.load()["good"] and not state.load().get("oldProcesses"):
        state.update(oldProcesses=old_processes.starts_of([int(one["id"]) for one in found if one["kind"] == "process"]))
    for one in sorted(found, key=lambda one: one["kind"] == "process"):
        # Recorded first, so that leaving can undo it even if this run is interrupted here.
        memory = state.load()
        if one not in memory["takeover"]:
            memory["takeover"].append(one)
            state.save(memory)
        if one["kind"] != "process" or inspection.stat_of(int(one["id"]))[1] is not None:
            disable(one)
    # A watcher may have started another daemon before its own end.
    for one in find() if found else []:
        if one["kind"] == "process":
            disable(one)
    return ("%d old managers" % len(found), "disabled: " + ", ".join(one["id"] for one in found)) if found else None


def give_back():
    """Enables again what take_over disabled, and starts the processes that had no manager."""
    memory = state.load()
    for one in memory["takeover"]:
        kind, name, detail = one["kind"], one["id"], one["detail"]
        if kind == "unit":
            dependents.restore(name, "enabled" in detail.split(", ")[1:], detail.startswith("activ"))
        elif kind in ("cron", "starter"):
            foreign_files.edit(name.rsplit(":", 1)[0], old_lines.restored)
        elif kind == "launchd":
            old_jobs.restore(one)
        elif kind == "program":
            old_programs.restore(name)
    for start in memory.get("oldProcesses", []):
        old_processes.start_again(start)
    result = ("%d old managers disabled" % len(memory["takeover"]), "restored") if memory["takeover"] else None
    state.update(takeover=[], oldProcesses=[], unitLinks={})
    return result
