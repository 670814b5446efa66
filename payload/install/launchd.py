"""
Prepares a Mac: everything that does not restart the daemon. The agent's own `prepare` is for Linux,
with its packages, firewall and tailnet. The switch that follows is the same on both systems.
"""

from __future__ import annotations

import json
import os
from typing import Any

from node_folder import NodeFolder

from agent import state
from agent.journal import Run
from agent.network import transfers
from agent.paths import BASE, BIN, PYTHON, VENV
from agent.phases import prepare as linux
from agent.phases import secrets_files
from agent.python import guards, runtime, runtime_build, wheels
from agent.release import built_on, release, switching, upkeep
from agent.services import support
from agent.source import doubled, next_source, source
from agent.system import files, logins
from agent.takeover import succession


def prepare(run: Run, folder: NodeFolder, programs: dict[str, str]) -> None:
    """Installs the venv, files and support services. `programs` has each program's path."""
    python = dict(folder.prepare["python"], interpreter=programs["python3"], isMac=True)
    spec = dict(folder.prepare, python=python)
    adopt_earlier_records(spec)
    logins.use(folder.logins())
    try:
        is_built = switching.recover(run, True) and build(run, spec)
        new_wheels = wheels.converge(run, spec) if is_built else None
    finally:
        logins.forget()
    if new_wheels is None:
        return
    # A running daemon has noticed nothing so far.
    files.remove_tree(BASE + "/paths/folder")
    run.step("owners", succession.follow, spec)
    touched = put_files(run, spec, programs) | new_wheels
    # The forwarder is not ready before the loopback has its addresses.
    services = sorted(spec["services"], key=lambda one: one["name"] != "loopback")
    support.converge_all(run, services, "launchd", None, touched)
    if not folder.manifest["secrets"]:
        secrets_files.drop(run, set())
    wheels.prune(spec)
    run.step("launcher", upkeep.update_starters)
    for guard in guards.ALL:
        run.step(guard.step, guard.converge)
    built_on.converge(run, spec)


def build(run: Run, spec: dict[str, Any]) -> bool:
    """Fetches the commit, and builds its venv beside the one in use. Returns whether both work."""
    python, wanted = spec["python"], spec["source"]
    has_file = "file" in python.get("requirements", {})
    next_source.discard()
    if wanted and not run.step("source", source.converge, wanted, None, has_file, run.note):
        next_source.discard()
        return False
    runtime_build.converge(run, python, spec["aiServicePath"], None, linux.venv_works)
    if run.error is None and wanted:
        next_source.mark_ready(wanted["commit"])
    if run.error is None and succession.is_due(spec):
        run.step(succession.START_STEP, succession.check_start, spec)
    return run.error is None


def put_files(run: Run, spec: dict[str, Any], programs: dict[str, str]) -> set[str]:
    """Returns the paths of the files that were changed."""
    user, kept_before = spec["python"]["user"], state.load()["originals"]
    touched: set[str] = linux.put_files(run, spec)
    for path, kept in state.load()["originals"].items():
        if kept and path not in kept_before:
            run.note(f"your {path} is kept as {kept}, and uninstalling puts it back")
    for name in sorted(programs.keys() - {"python3"}):
        run.step(name, link, programs[name], f"{BIN}/{name}")
    run.step("doubled folder", doubled.converge, spec["aiServicePath"], user)
    if spec.get("transfers"):
        run.step("training folder", transfers.make_inbox, spec["transfers"]["inbox"], user)
    run.step("transfers", transfers.converge, spec.get("transfers"))
    return touched


def link(target: str, path: str) -> tuple[str, str] | None:
    if os.path.islink(path) and os.readlink(path) == target:
        return None
    files.make_dirs(BIN)
    files.remove_tree(path)
    os.symlink(target, path)
    return "absent or other", target


def adopt_earlier_records(spec: dict[str, Any]) -> None:
    """Converts the records of installers up to 0.5, so that an upgrade restarts nothing."""
    memory = state.load()
    started, venv_key = memory.pop("launchdStarted", {}), memory.pop("launchdVenv", None)
    for name in started.keys() & set(support.known()):
        files.put(support.folder_of(name) + "/started.json", json.dumps({"digest": started[name]}))
    if "node" in started:
        memory["good"] = release.current()
    if venv_key and not memory.get("venv") and os.path.exists(PYTHON):
        wanted = runtime.Wanted(
            dict(spec["python"], interpreter=venv_key[0]), spec["aiServicePath"]
        )
        record = runtime_build.new_record(wanted, runtime_build.ask(wanted))
        runtime.save(VENV, dict(record, digest=venv_key[2]))
        memory["venv"] = record["base"]
    state.save(memory)
