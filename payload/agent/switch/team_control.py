"""
Starts and stops the user-defined services in `p2p:services` (the "team's services"). They belong to
a release, which `digest` identifies: they start after its daemon, and are rolled back with it.
"""

from __future__ import annotations

import os
import time

from agent.journal import Failed, Run
from agent.paths import TEAM_PREFIX
from agent.release import leadership, release
from agent.services import handover, service_record, support
from agent.services.team_services import condition_of, installed, last_error, specs_of
from agent.system import files
from agent.takeover import old_loops

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Collection

# A start may take this much longer than the service's `readySeconds`.
SLACK_SECONDS = 30


def label(name: str) -> str:
    return "service " + name[len(TEAM_PREFIX) :]


def is_stopped(service: Any) -> bool:
    return bool((service.fact() or {"state": "stopped"})["state"] == "stopped")


def halt(service: Any) -> tuple[str, str] | None:
    if is_stopped(service):
        return None
    service.halt()
    return "running", "stopped"


def halt_all(run: Run) -> None:
    """Stops the team's services before the checkout or the venv changes under them."""
    for spec in specs_of(release.current()):
        run.step(label(spec["name"]) + " stop", halt, support.service_for(spec))


def remove_others(run: Run, digest: str) -> bool:
    """Removes the services that this release does not have."""
    extra = set(installed()) - {spec["name"] for spec in specs_of(digest)}
    return all(run.step(label(name) + " removal", support.remove, name) for name in sorted(extra))


def make_state_folder(spec: dict[str, Any]) -> None:
    folder = os.path.dirname(service_record.path_of(spec["name"]))
    os.makedirs(folder, exist_ok=True)
    os.chown(folder, files.account(spec["user"]).pw_uid, -1)


def install(spec: dict[str, Any]) -> Any:
    make_state_folder(spec)
    return support.put_in_place(support.service_for(spec), spec)


def restart(spec: dict[str, Any]) -> tuple[str, str]:
    service = support.service_for(spec)
    handover.reclaim(service)
    # Stop the old process before clearing the status file, or its exit would count as a crash.
    halt(service)
    files.remove_tree(service_record.path_of(spec["name"]))
    service.restart()
    started = support.folder_of(spec["name"]) + "/started.json"
    files.put(started, f'{{"digest": "{spec["digest"]}"}}\n')
    return "stopped or outdated", "restarted"


def loops_of(digest: str | None) -> list[dict[str, Any]]:
    return [one for one in specs_of(digest) if any(map(old_loops.search, one["program"]["argv"]))]


def may_stop_loop(run: Run, switch: dict[str, Any]) -> bool:
    """Returns False, with the outcome "blocked", if our loop would stop and not start again."""
    current, target = release.current(), switch["target"]["digest"]
    old, new = loops_of(current), loops_of(target)
    if not old or not new or (old == new and not switch["head"] and not switch["target"]["venv"]):
        return True
    # Nothing may hold a rollback, or a move of the leader.
    is_move = leadership.leads(release.load(current)) != leadership.leads(release.load(target))
    if switch["action"] != "up" or is_move:
        return True
    others = any(condition_of(one) != "stopped" for one in old) and old_loops.find()
    if others:
        run.outcome = "blocked"
        run.error = f"nothing was stopped, because of another loop: {old_loops.describe(others)}"
    return not others


def refuse_second_loop(spec: dict[str, Any], is_way_back: bool) -> None:
    """Raises Failed if the service is a training loop and the host already has another."""
    others = old_loops.find()
    # A rollback has stopped our loop. Unless another one runs by now, the host would have none.
    resumes = is_way_back and support.started(spec["name"])
    if not resumes or any("startedAt" in one for one in others):
        old_loops.refuse_second(spec["program"]["argv"], others)


def start(
    run: Run, spec: dict[str, Any], is_forced: bool = False, is_way_back: bool = False
) -> bool:
    """Installs a service, and restarts it unless it is already running and up to date."""
    name = label(spec["name"])
    is_current = support.started(spec["name"]) == spec["digest"] and condition_of(spec) == "running"
    needs_restart = is_forced or not is_current
    if needs_restart and not run.step(name, refuse_second_loop, spec, is_way_back):
        return False
    if not run.step(name + " files", install, spec):
        return False
    needs_restart = needs_restart or run.steps[-1]["status"] == "changed"
    return not needs_restart or run.step(name + " restart", restart, spec)


def wait(spec: dict[str, Any], since: float) -> None:
    """Waits for `readySeconds` of uptime. Raises Failed if the program exits after `since`."""
    deadline = time.monotonic() + spec["readySeconds"] + SLACK_SECONDS
    while True:
        record = service_record.load(spec["name"])
        if any(exit_time >= since for exit_time in record.get("exits", [])):
            raise Failed(last_error(record))
        state, age = record.get("state"), time.time() - record.get("since", 0)
        if state == "standby" or (state == "running" and age >= spec["readySeconds"]):
            return
        if time.monotonic() > deadline:
            raise Failed(f"did not start: {record.get('why') or 'see its log'}")
        time.sleep(0.2)


def wait_unless_stopped(spec: dict[str, Any], since: float) -> None:
    # The status file of a service that was stopped still says that it runs.
    if service_record.load(spec["name"]) and is_stopped(support.service_for(spec)):
        old_loops.refuse_second(spec["program"]["argv"], old_loops.find())
        raise Failed("it is stopped")
    wait(spec, since)


def wait_for_all(run: Run, digest: str, names: Collection[str], since: float) -> set[str]:
    """Waits for the named services to start, and returns those that have failed."""
    specs = [spec for spec in specs_of(digest) if spec["name"] in names]
    return {
        spec["name"]
        for spec in specs
        if not run.step(label(spec["name"]), wait_unless_stopped, spec, since)
    }


def start_all(run: Run, digest: str, is_way_back: bool = False) -> set[str]:
    """Starts a release's services, and returns those that were started or left running."""
    return {spec["name"] for spec in specs_of(digest) if start(run, spec, is_way_back=is_way_back)}


def bring_back(run: Run, digest: str, daemon: Any) -> None:
    """Starts a release's services after a rollback, without waiting for them to be ready."""
    remove_others(run, digest)
    # During recovery at boot, only install them: our supervisord starts them once it is up.
    if daemon.manager == "own" and not daemon.running():
        for spec in specs_of(digest):
            run.step(label(spec["name"]) + " files", install, spec)
    else:
        start_all(run, digest, is_way_back=True)


def restart_one(run: Run, name: str) -> None:
    """Restarts one service and waits for it, for `fleet restart --service`."""
    specs = {spec["name"]: spec for spec in specs_of(release.current())}
    if TEAM_PREFIX + name not in specs:
        raise Failed(f"the release here has no service {name}")
    spec = specs[TEAM_PREFIX + name]
    if start(run, spec, is_forced=True):
        run.step(label(spec["name"]), wait, spec, 0)
