"""
Runs the `prepare` phase on a Mac: installs the source, venv, files and support services, without
restarting the daemon. The host agent's own `prepare` is for Linux only. The later `activate` phase,
which restarts the daemon, is the same on both systems. `run` records each step and its result.
"""

from __future__ import annotations

import os
from typing import Any

from node_folder import NodeFolder

from agent import state
from agent.copies import transfers
from agent.daemon import doubled
from agent.git import next_source
from agent.guards import guards
from agent.journal import Run
from agent.paths import BASE, BIN
from agent.phases import prepare as linux
from agent.phases import secrets_files, upgrade
from agent.python import runtime_build, wheels
from agent.services import support
from agent.source import source
from agent.switch import switching
from agent.system import files, logins
from agent.takeover import succession
from agent.upkeep import built_on, upkeep


def prepare(run: Run, folder: NodeFolder, programs: dict[str, str]) -> None:
    """Builds the new release, then installs its files. `programs` maps program names to paths."""
    python = dict(folder.prepare["python"], interpreter=programs["python3"], isMac=True)
    spec = dict(folder.prepare, python=python)
    upgrade.upgrade_host(run, spec)
    logins.use(folder.logins())
    try:
        is_built = switching.recover(run, True) and ("keepsStaged" in spec or build(run, spec))
        new_wheels = wheels.converge(run, spec) if is_built else None
    finally:
        logins.forget()
    if new_wheels is None:
        return
    # Live files change from here on, so remove the digest that marks a complete installation.
    files.remove_tree(BASE + "/paths/folder")
    run.step("owners", succession.follow, spec)
    changed = put_files(run, spec, programs) | new_wheels
    # Start the service that adds loopback addresses first: the forwarder proxy listens on them.
    services = sorted(spec["services"], key=lambda one: one["name"] != "loopback")
    support.converge_all(run, services, "launchd", None, changed)
    if not folder.manifest["secrets"]:
        secrets_files.drop(run, set())
    wheels.prune(spec)
    run.step("launcher", upkeep.update_starters)
    for guard in guards.ALL:
        run.step(guard.step, guard.converge)
    # Check and record the interpreter, libraries and sources that the daemon's next start needs.
    built_on.converge(run, spec)


def build(run: Run, spec: dict[str, Any]) -> bool:
    """Fetches the commit, and builds its venv beside the one in use. Returns whether both work."""
    python, repo = spec["python"], spec["source"]
    has_pip_file = "file" in python.get("requirements", {})
    next_source.discard()
    if repo and not run.step("source", source.converge, repo, None, has_pip_file, run.note):
        next_source.discard()
        return False
    runtime_build.converge(run, python, spec["aiServicePath"], None, linux.venv_works)
    if run.error is None and repo:
        next_source.mark_ready(repo["commit"])
    # If the daemon's service manager, user or folder changes, check that it could still start.
    if run.error is None and succession.is_due(spec):
        run.step(succession.START_STEP, succession.check_start, spec)
    return run.error is None


def put_files(run: Run, spec: dict[str, Any], programs: dict[str, str]) -> set[str]:
    """Installs the managed files and links. Returns the paths of the files that changed."""
    user, old_backups = spec["python"]["user"], state.load()["originals"]
    changed: set[str] = linux.put_files(run, spec)
    for path, backup in state.load()["originals"].items():
        if backup and path not in old_backups:
            run.note(f"your {path} is kept as {backup}, and uninstalling puts it back")
    for name in sorted(programs.keys() - {"python3"}):
        run.step(name, ensure_symlink, programs[name], f"{BIN}/{name}")
    # Parts of the daemon write to ai-service/ai-service, so link that to the real folders.
    run.step("doubled folder", doubled.converge, spec["aiServicePath"], user)
    if spec.get("transfers"):
        run.step("training folder", transfers.make_inbox, spec["transfers"]["inbox"], user)
    run.step("transfers", transfers.converge, spec.get("transfers"))
    return changed


def ensure_symlink(target: str, path: str) -> tuple[str, str] | None:
    """Points `path` at `target`. Returns the old and new state, or None if nothing changed."""
    if os.path.islink(path) and os.readlink(path) == target:
        return None
    files.make_dirs(BIN)
    files.remove_tree(path)
    os.symlink(target, path)
    return "absent or other", target
