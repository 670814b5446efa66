"""Provides the steps shared by a switch to a new release (switching.py) and its rollback."""

from __future__ import annotations

from agent import state
from agent.daemon import health
from agent.git import checkout, git
from agent.jobs import ended_jobs
from agent.journal import Failed, Run
from agent.paths import LOG_DIR
from agent.python import runtime_switch, venv
from agent.release import release, switch_journal, versions
from agent.services import handover
from agent.system import contents, files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from agent.release.content import Release


def repository_of(content: dict[str, Any]) -> git.Repository:
    """Returns a release's git checkout. components/host/render.ts derives the same path."""
    folder = content["launch"]["workingDirectory"]
    root = folder[: -len("/ai-service")] if folder.endswith("/ai-service") else folder
    return git.at(root, content["user"])


def is_code_new(switch: dict[str, Any]) -> bool:
    """Tells whether the new version (`target`) changes the old one's venv or commit."""
    target, fallback = switch["target"], switch["fallback"]
    return bool(target["venv"] or target["commit"] not in (None, fallback["commit"]))


def move(
    run: Run, repository: git.Repository, old: str, new: str, is_back: bool = False
) -> tuple[str, str]:
    """Checks out `new`. Like every step that changes something, it returns (before, after)."""
    for path in (checkout.move_back if is_back else checkout.move)(repository, old, new):
        run.note(f"a file that was in the way of {new[:12]} is now {path}")
    return old[:12], new[:12]


def put_files(content: Release) -> tuple[str, str] | None:
    """Writes the release's files outside its directory."""
    changed = [spec["path"] for spec in content["files"] if contents.put(spec)]
    files.make_dirs(LOG_DIR)
    venv.own_bytecode(content["user"])
    return ("differed", ", ".join(changed)) if changed else None


def put_in_place(digest: str, service: Any) -> tuple[str, str] | None:
    """Points the symlink `current` at a release, and installs its files and service definition."""
    content = release.load(digest)
    results = [release.switch(digest), put_files(content)]
    results.append(service.install(content["service"]))
    return next((result for result in results if result), None)


def stop(service: Any) -> None:
    """Stops the daemon, and returns the evaluations that this ends to the leader's queue."""
    with ended_jobs.returned():
        handover.reclaim(service)
        service.halt()
    switch_journal.forbid_starts()
    if (service.fact() or {}).get("state") == "running":
        raise Failed("the daemon did not stop")


def restart(service: Any) -> tuple[str, str]:
    with ended_jobs.returned():
        handover.reclaim(service)
        switch_journal.allow_starts()
        service.restart()
    if state.load().get("hasReplacedVenv"):
        state.update(hasReplacedVenv=False)
    return "due", "restarted"


def wait_for_health(service: Any, spec: dict[str, Any]) -> None:
    check = spec["health"]
    health.wait(service, spec["node"], check["address"], check["port"], check["deadlineSeconds"])


def prune(switch: dict[str, Any]) -> None:
    """Deletes the backups, venvs, secrets and releases that no rollback needs any more."""
    if switch["head"]:
        checkout.forget(repository_of(release.load(switch["target"]["digest"])))
    previous = versions.previous() or {}
    runtime_switch.prune(previous.get("venv"))
    files.remove_tree(versions.BACKUPS)
    release.prune({release.current(), *versions.digests()})
