"""The team's services on macOS, where `ps` has to replace /proc."""

from __future__ import annotations

import time
from typing import Any

from launchd_job import Job

from agent import state
from agent.journal import Run
from agent.release import running_jobs
from agent.services import service_record, support, team_control, team_services
from agent.system import files, shell
from agent.takeover import old_loops

RUNNER = "/service-runner.py"


def other_processes() -> dict[int, list[str]]:
    """Command lines by process ID, except those of the team's services."""
    table = shell.must(["ps", "-axww", "-o", "pid=,pgid=,command="], quiet=True)
    rows = [row for row in map(str.split, table.splitlines()) if len(row) > 2]
    runners = {row[0] for row in rows if row[-1].endswith(RUNNER)}
    return {int(pid): argv for pid, group, *argv in rows if group not in runners}


def is_only_service() -> bool:
    """Whether what the daemon counts as training is just a service with `train_` in its command."""
    if not team_services.installed():
        return False
    programs = [
        name for argv in other_processes().values() for name in running_jobs.programs_of(argv)
    ]
    return all(running_jobs.kind_of(name, True) != "training" for name in programs)


def refuse_second_loop(spec: dict[str, Any]) -> None:
    pids = [pid for pid, argv in other_processes().items() if old_loops.is_loop(argv)]
    running = [old_loops.entry("process", str(pid), "") for pid in pids]
    old_loops.refuse_second(spec["program"]["argv"], old_loops.configured() + running)


def is_current(spec: dict[str, Any]) -> bool:
    name = spec["name"]
    supervised = "running" if Job(name).is_loaded() else "stopped"
    record = service_record.load(name)
    condition = service_record.condition(supervised, record, spec["readySeconds"], time.time())
    started = state.load().get("launchdStarted", {}).get(name)
    return started == spec["digest"] and condition == "running"


def install(spec: dict[str, Any]) -> tuple[str, str] | None:
    team_control.make_state_folder(spec)
    runner = files.put(support.folder_of(spec["name"]) + "/run", support.runner(spec), "0755")
    return (
        ("absent or other", "written")
        if Job(spec["name"]).write(spec["service"]) or runner
        else None
    )


def restart(spec: dict[str, Any]) -> tuple[str, str]:
    name = spec["name"]
    Job(name).stop()
    files.remove_tree(service_record.path_of(name))
    result = Job(name).restart()
    state.update(launchdStarted={**state.load().get("launchdStarted", {}), name: spec["digest"]})
    return result


def start_all(run: Run, digest: str) -> None:
    began, started = time.time(), []
    for spec in team_services.specs_of(digest):
        name, is_due = team_control.label(spec["name"]), not is_current(spec)
        if is_due and not run.step(name, refuse_second_loop, spec):
            continue
        if not run.step(name + " files", install, spec):
            continue
        is_due = is_due or run.steps[-1]["status"] == "changed"
        if is_due and run.step(name + " restart", restart, spec):
            started.append(spec["name"])
    team_control.wait_for_all(run, digest, started, began)
