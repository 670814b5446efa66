"""
Finds and repairs drift that needs no restart: outdated supervisord programs and start scripts,
deleted logs, duplicate service processes, and OOM scores. Also reports which resource limits the
host enforces.
"""

from __future__ import annotations

import os

from agent import state
from agent.dry_start import starters
from agent.jobs import running_jobs
from agent.journal import Run
from agent.machine import inspection, machine
from agent.paths import CURRENT, SERVICE
from agent.release import launcher, release, versions
from agent.services import log_repair, oom, program_text, service_own, services, support
from agent.system import descent, files, job_score

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

LAUNCHER = CURRENT + "/run"
CGROUPS = "/sys/fs/cgroup"
CONTROLLERS = {"memory": "memory", "processes": "pids"}
OOM_REFUSED_NOTE = "the kernel refuses to change which process is killed first for lack of memory"


def enforceable(init: str) -> list[str]:
    """Returns the keys of `p2p:limits` for which systemd has a cgroup controller (v1 or v2)."""
    if init != "systemd":
        return []
    unified = files.text_of(CGROUPS + "/cgroup.controllers").split()
    return [
        key
        for key, controller in CONTROLLERS.items()
        if controller in unified or os.access(f"{CGROUPS}/{controller}/cgroup.procs", os.W_OK)
    ]


def unsafe_programs(init: str) -> list[Any]:
    """Returns our programs in either supervisord whose config or log link is outdated."""
    if init in ("systemd", "launchd"):
        return []
    names = [SERVICE, *(support.PREFIX + name for name in support.known())]
    return [program for name in names for program in services.here(name) if program.is_unsafe()]


def leftovers(init: str) -> dict[int, str]:
    """Returns {pid: service name} for duplicate processes that outlived a killed supervisord."""
    pids = [] if init in ("systemd", "launchd") else [pid for pid, _ in inspection.processes()]
    members = {pid: name for pid, name in zip(pids, map(inspection.service_of, pids)) if name}
    parents = {pid: inspection.stat_of(pid)[0] for pid in members}
    supervised_since = {
        members[pid]: inspection.stat_of(parent)[1] or 0
        for pid, parent in parents.items()
        if parent and any("supervisord" in word for word in inspection.argv_of(parent)[:4])
    }
    return {
        pid: name
        for pid, name in members.items()
        if 0 < (inspection.stat_of(pid)[1] or 0) < supervised_since.get(name, 0)
    }


def end_leftovers() -> tuple[str, str] | None:
    found = leftovers(inspection.init())
    for pid in found:
        inspection.end(pid, 20)
    return (", ".join(sorted(set(found.values()))), "ended") if found else None


def is_unprotected(name: str, pid: int | None) -> bool:
    """Tells whether a service's OOM score is too high, although systemd or root could lower it."""
    score = oom.score_of(pid) if name in oom.SERVICES else None
    if score is None or score <= oom.PROTECTED or not oom.may_lower():
        return False
    spec = support.load(name) or {}
    return spec.get("manager") == "systemd" or spec.get("user") == "root"


def wrong_job_scores() -> dict[int, tuple[str, int]]:
    """Finds the daemon and the team's services with a wrong OOM score, and their right one."""
    found = {}
    for pid, argv in inspection.processes():
        is_daemon = inspection.is_daemon(argv)
        is_runner = versions.RUNNER in argv and inspection.is_team_process(pid)
        if (is_daemon or is_runner) and not running_jobs.is_in_container(pid):
            score = job_score.score_to_set(pid, installed_manager())
            if score is not None:
                found[pid] = "daemon" if is_daemon else inspection.service_of(pid), score
    return found


def installed_manager() -> str | None:
    """Returns the service manager of the current release, by which the launcher chooses too."""
    digest = release.current()
    return ((release.load(digest) if digest else None) or {}).get("manager")


def drift(name: str, want: str, found: str, what: str = "") -> dict[str, str]:
    return {"name": name, "what": what or name, "want": want, "is": found}


def score_changes(facts: dict[str, Any]) -> list[dict[str, str]]:
    pids = {name: one["pid"] for name, one in facts["services"].items()}
    found = [
        drift(name, str(oom.PROTECTED), str(oom.score_of(pid)), f"service {name} oom_score_adj")
        for name, pid in pids.items()
        if is_unprotected(name, pid)
    ]
    # The daemon's forks have its command line, and are reported with it.
    by_name = {name: (pid, score) for pid, (name, score) in wrong_job_scores().items()}
    for name, (pid, score) in by_name.items():
        found.append(drift(f"{name} oom_score_adj", str(score), str(oom.score_of(pid))))
    return [] if found and state.load().get("oomRefused") == machine.start_id() else found


def outdated_starters() -> list[str]:
    """Returns the start scripts (launcher, supervisord) that another agent version wrote."""
    scripts = {LAUNCHER: launcher.other_versions, service_own.START: service_own.other_versions}
    return [path for path, other_versions in scripts.items() if other_versions(path)]


def update_starters() -> tuple[str, str] | None:
    service_own.check_starter()
    outdated = outdated_starters()
    if LAUNCHER in outdated:
        starters.check_launcher(launcher.TEXT)
        files.put(LAUNCHER, launcher.TEXT, "0755")
    if service_own.START in outdated:
        service_own.Own().update_starter()
    return ("outdated", ", ".join(outdated)) if outdated else None


def mark_running_daemon() -> None:
    """Tags an untagged daemon and its jobs, so that descent.py can find orphaned jobs later."""
    commands = {} if inspection.init() == "systemd" else dict(inspection.processes())
    daemons = [pid for pid, argv in commands.items() if inspection.is_daemon(argv)]
    unmarked = {pid for pid in daemons if not descent.daemon_of(pid)}
    for pid in commands if unmarked else ():
        # Forks share the daemon's command line, so the topmost match is the daemon itself.
        ancestors = [one for one in inspection.lineage(pid) if one in unmarked]
        if ancestors:
            descent.mark(ancestors[-1], ancestors[-1])
            descent.mark(pid, ancestors[-1])


def changes(facts: dict[str, Any]) -> list[dict[str, str]]:
    programs = [
        drift(program.path, "independent of our user and log folder", "depends on them")
        if files.text_of(program.path) != program_text.safe(program.text())
        else log_repair.drift(
            program.log, "a link to " + program_text.real_log(program.log), "none"
        )
        for program in unsafe_programs(facts["init"])
    ]
    names = sorted(set(leftovers(facts["init"]).values()))
    extras = [drift(name, "one copy", "another has outlived its supervisord") for name in names]
    starters = [drift(path, "up to date", "of another version") for path in outdated_starters()]
    return log_repair.changes(facts["init"]) + programs + extras + starters + score_changes(facts)


def repair_programs() -> tuple[str, str] | None:
    """Rewrites outdated supervisord programs. The change applies at their next start."""
    programs = unsafe_programs(inspection.init())
    for program in programs:
        program.put_program(program.text())
    return ("unsafe", ", ".join(program.name for program in programs)) if programs else None


def repair_scores(run: Run) -> tuple[str, str] | None:
    results = [oom.set_family_score(pid, score) for pid, (_, score) in wrong_job_scores().items()]
    for name in oom.SERVICES if oom.may_lower() else ():
        spec = support.load(name)
        pid = (support.service_for(spec).fact() or {}).get("pid") if spec else None
        if pid and is_unprotected(name, pid):
            results.append(oom.set_score(pid, oom.PROTECTED))
    if not all(results):
        state.update(oomRefused=machine.start_id())
        run.note(OOM_REFUSED_NOTE)
    return ("as inherited", "jobs first") if any(results) else None


def converge(run: Run) -> None:
    run.step("supervisord programs", repair_programs)
    run.step("logs", log_repair.repair)
    run.step("unsupervised processes", end_leftovers)
    run.step("launcher", update_starters)
    mark_running_daemon()
    run.step("out-of-memory order", repair_scores, run)
