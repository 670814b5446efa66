"""
Decides whether an installation keeps the node's release. It then brings only the rest of the
folder: the leader, the voters, the list of nodes and the secrets.
Example: the folder has a commit that no canary has tried, and a new token. The Mac gets the token.
Rules: components/features/selfManaged/README.md
"""

from __future__ import annotations

import contextlib
import io
from typing import Any

from node_folder import NodeFolder, refuse

from agent import state
from agent.python import runtime
from agent.release import installed_folder, settings, versions

# components/fleet/run/holdRelease.ts has the same steps.
CODE_STEPS = ("source", "new venv")


def wanted_venv(folder: NodeFolder, programs: dict[str, str]) -> runtime.Wanted:
    python = folder.prepare["python"]
    if folder.is_mac:
        python = dict(python, interpreter=programs["python3"], isMac=True)
    return runtime.Wanted(python, folder.prepare["aiServicePath"])


def changes_venv(folder: NodeFolder, programs: dict[str, str]) -> bool:
    with contextlib.redirect_stdout(io.StringIO()):
        return bool(runtime.changes(wanted_venv(folder, programs)))


def commit_in(folder: NodeFolder) -> str | None:
    commit: str | None = (folder.prepare["source"] or {}).get("commit")
    return commit


def brings_packages(folder: NodeFolder, programs: dict[str, str], packages: str | None) -> bool:
    """Tells whether the folder would install these packages. Unknown ones may be any."""
    if not changes_venv(folder, programs):
        return False
    return packages in (None, runtime.packages_of(wanted_venv(folder, programs)))


def why_withdrawn(folder: NodeFolder, programs: dict[str, str]) -> str | None:
    """Says what the folder would bring back from this node's own rollback."""
    known, commit = versions.fact(), commit_in(folder)
    left = known["rolledBackFrom"]
    if not left:
        return None
    when = f"from which {folder.node} was rolled back at {left['at']}"
    if commit and commit == left["commit"] != known["goodCommit"]:
        return f"this folder has the commit {commit[:7]}, {when}"

    def is_left(digest: str, its_commit: str | None, its_settings: list[str] | None) -> bool:
        is_alike = its_commit == left["commit"] and settings.are_same(
            its_settings, left["settings"]
        )
        return is_alike or digest == left["digest"]

    if not is_left(folder.activate["digest"], commit, settings.of(folder.activate["release"])):
        return None
    # Packages are no part of a release, so after their rollback the one in use is the same.
    was_of_packages = is_left(state.load()["good"], known["goodCommit"], known["settings"])
    if was_of_packages and not brings_packages(folder, programs, left.get("packages")):
        return None
    return f"this folder has the release, {when}"


def why_held(folder: NodeFolder, programs: dict[str, str]) -> str | None:
    """
    Returns why the node keeps its release, or None if it gets the folder's. Raises InstallError if
    the folder would only undo the node's rollback.
    """
    if withdrawn := why_withdrawn(folder, programs):
        if installed_folder.has_fleet_part(folder.manifest["digest"]):
            refuse([withdrawn, "Make a new folder with fleet deploy or fleet up, or add --force."])
        return withdrawn
    hold, known = folder.manifest.get("hold"), versions.fact()
    if not hold or not state.load()["good"]:
        return None
    has_settings = settings.are_same(settings.of(folder.activate["release"]), known["settings"])
    has_code = commit_in(folder) == known["goodCommit"] and not changes_venv(folder, programs)
    return None if has_code and (has_settings or not hold.get("ofSettings")) else str(hold["why"])


def has_only_code_failed(verdict: dict[str, Any]) -> bool:
    """Tells whether `prepare` could not fetch or build the code, on a node that has a release."""
    steps = [step for step in verdict.get("steps", []) if isinstance(step, dict)]
    failed = {step["name"] for step in steps if step.get("status") in ("failed", "held")}
    return bool(failed and state.load()["good"]) and failed.issubset(CODE_STEPS)


def keep_release(folder: NodeFolder) -> None:
    folder.prepare["keepsStaged"] = folder.activate["keepsRelease"] = True
