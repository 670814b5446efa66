"""
Finds obstacles to checking out another commit or rolling it back: local changes, unpushed commits,
locks, permissions and full disks. Each obstacle is a message that includes its remedy.
"""

from __future__ import annotations

import os
import time

from agent import state
from agent.git import access, differences, git, next_source
from agent.journal import Failed, Held
from agent.release import release, versions
from agent.source import local_commits

LOCK_SECONDS = 2
DATA_SUFFIXES = (".db", ".db-wal", ".db-shm", ".sqlite", ".sqlite3", ".pth", ".pt", ".npz")
DATA_REMEDY = (
    "that looks like data, so deploy a commit that leaves these paths alone;"
    " move them only if nothing needs them there"
)


def hold_for(obstacles: list[str]) -> None:
    """Raises Held, which stops the deployment to this host, if there is any obstacle."""
    if obstacles:
        raise Held(". ".join(obstacles))


def local_change_obstacles(
    repository: git.Repository, old: str | None, new: str, staged: list[str]
) -> list[str]:
    top, result = repository.path, []
    found = differences.of_files(repository, differences.changes(repository, old, new))
    paths = differences.in_the_way(top, found, differences.blobs_on_disk(repository, found), False)
    folders = {parent for one in found for parent in differences.folders_above(one.path)}
    broken = [path for path in paths if path in folders and not os.path.exists(f"{top}/{path}")]
    if broken:
        names = access.listed(broken)
        result.append(f"{top} has links that lead nowhere: {names}; mount their volume first")
    local = [one for one in paths if one not in broken + staged]
    data = [one for one in local if one.endswith(DATA_SUFFIXES) or os.path.isdir(f"{top}/{one}")]
    for affected, kind, remedy in (
        (data, "local", DATA_REMEDY),
        ([one for one in local if one not in data], "local", "move them away first"),
        (staged, "staged", "keep them with `git stash push -- FILE` first"),
    ):
        if affected:
            names = access.listed(affected)
            result.append(
                f"{top} has {kind} changes that {new[:12]} would replace: {names}; {remedy}"
            )
    return result


def path_obstacles(
    repository: git.Repository, old: str | None, new: str, fallback: str | None
) -> list[str]:
    """
    Returns the obstacles at the paths that change on the way to `new`, or in a rollback to the
    commit `fallback`. That commit differs from `old` after a manual `git pull`.
    """
    found = differences.changes(repository, old, new)
    staged = differences.staged_in_the_way(repository, old, new)
    if old and fallback and fallback not in (old, new) and repository.has(fallback):
        found = found + differences.changes(repository, old, fallback)
        staged = sorted({*staged, *differences.staged_in_the_way(repository, old, fallback)})
    refusals = access.of_files(repository, differences.of_files(repository, found))
    return refusals + local_change_obstacles(repository, old, new, staged)


def of_room(repository: git.Repository, old: str | None, new: str) -> list[str]:
    found = differences.changes(repository, old, new)
    return access.of_room(repository, differences.of_files(repository, found))


def lock_obstacles(repository: git.Repository, waits: bool) -> list[str]:
    """Reports the lock files of other git processes, after a short grace period if `waits`."""
    git_dir = repository.git_folders()[0]
    locks = [f"{git_dir}/{name}" for name in (git.INDEX_LOCK, git.HEAD_LOCK)]
    if waits and any(map(os.path.exists, locks)):
        time.sleep(LOCK_SECONDS)
    found = filter(os.path.exists, locks)
    return [f"{lock} belongs to another git; remove it if that has ended" for lock in found]


def of_commits(repository: git.Repository, head: str, new: str) -> list[str]:
    """Returns an obstacle if leaving `head` would abandon unpushed commits. It works offline."""
    if head == new or next_source.may_leave(head):
        return []
    commits = local_commits.find(
        repository, head, local_commits.known_elsewhere(repository) | {new}
    )
    return [local_commits.describe(repository, commits)] if commits else []


def check(repository: git.Repository, old: str | None, new: str, fallback: str | None) -> None:
    git.remove_our_locks()
    hold_for(access.of_git(repository) + lock_obstacles(repository, True))
    hold_for(path_obstacles(repository, old, new, fallback))


def fact(path: str, owner: str, head: str, new: str) -> list[dict[str, object]]:
    """
    Returns the obstacles for a preview. Some are uncertain: until `new` is fetched, we know neither
    which paths it changes nor whether the server has the local commits.
    """
    repository = git.at(path, owner)
    result: list[str] = []
    uncertain: list[str] = []
    try:
        result += access.of_git(repository) + access.of_room(repository, [])
        # Ignore the locks if our own git command was killed, because `pulumi up` removes those.
        result += [] if state.load().get("runningGit") else lock_obstacles(repository, False)
        uncertain += of_commits(repository, head, new)
        if head == new or repository.keeps(new):
            result += path_obstacles(
                repository, head, new, versions.commit_of(state.load()["good"])
            )
        else:
            refusals = access.of_folders(repository, folders_to_try(repository, head))
            uncertain += [f"if {new[:12]} changes files there: {one}" for one in refusals]
    except (Failed, OSError):
        # The preview stays silent, because `pulumi up` hits the same error and reports it.
        pass
    return [{"text": one[:600], "isCertain": one in result} for one in (result + uncertain)[:8]]


def of_rollback(head: str) -> list[dict[str, object]]:
    """Returns the obstacles to the previous release's commit, for the plan of `fleet rollback`."""
    previous = versions.rollback_target()
    content = previous and release.load(previous["digest"])
    if not previous or not content or previous["commit"] in (None, head):
        return []
    return fact(content["launch"]["workingDirectory"], content["user"], head, previous["commit"])


def folders_to_try(repository: git.Repository, head: str) -> list[str]:
    """Returns the folders whose permissions a preview checks. For root, the top one is enough."""
    if repository.owner == "root":
        return [""]
    return repository.must("ls-tree", "-r", "-d", "-z", "--name-only", head).split("\0")
