"""
Repairs files in `.git` that a power cut truncated during a fetch by p2p-fleet. A single empty ref
makes every later fetch fail, including a user's. Users' own refs are never touched.
"""

from __future__ import annotations

import os
import time

from agent import state
from agent.git import git, git_command
from agent.journal import Failed, warn
from agent.machine import inspection
from agent.system import files

# .git/shallow lists the commits whose parents were not fetched. git never leaves it empty.
SHALLOW = "shallow"
BACKUPS = "p2p-fleet-damaged"


def checkout_of(folder: str | None, owner: str) -> git.Repository | None:
    top = git_command.top_of(folder) if folder else None
    return git.Repository(top, owner) if top else None


def is_broken(path: str) -> bool:
    """Tells whether a file begins with neither a commit nor the name of another ref."""
    data = inspection.quiet_read(path) if os.path.isfile(path) else None
    if data is None or path.endswith(".lock"):
        return False
    first = data.decode("ascii", "replace").partition("\n")[0].strip()
    return not git.is_id(first) and not first.startswith("ref:")


def find(repository: git.Repository | None) -> list[str]:
    """Returns the paths of the damaged files, relative to the git directory."""
    if repository is None:
        return []
    try:
        top = repository.git_folders()[-1] + "/"
    except Failed:
        return []
    paths = [
        os.path.join(folder, name)
        for refs in (git.REFS, git.REMOTE_REFS)
        for folder, _, names in os.walk(top + refs)
        for name in names
    ]
    fetched_into = state.load().get("checkouts", {})
    if paths or repository.path in fetched_into:
        paths.append(top + SHALLOW)
    return sorted(path[len(top) :] for path in paths if is_broken(path))


def changes(folder: str | None, owner: str) -> list[dict[str, str]]:
    names = find(checkout_of(folder, owner))[:4]
    return [{"what": f"git's {name[:200]}", "want": "intact", "is": "damaged"} for name in names]


def shallow_commits(repository: git.Repository) -> list[str]:
    """Returns the commits that have a parent which is missing from this repository."""
    objects = repository.must("cat-file", "--batch-all-objects", "--batch-check").splitlines()
    commits = {line.split()[0] for line in objects if line.split()[1] == "commit"}
    args = ("--shallow-file", "", "rev-list", "--no-walk", "--parents", "--stdin")
    text = "".join(commit + "\n" for commit in commits)
    rows = [line.split() for line in repository.must(*args, stdin=text.encode()).splitlines()]
    return sorted(row[0] for row in rows if not commits.issuperset(row))


def repair(repository: git.Repository) -> tuple[str, str] | None:
    """Moves the damaged files to a backup folder, and rebuilds them from the local objects."""
    names = find(repository)
    if not names:
        return None
    top = repository.git_folders()[-1]
    backup_dir = f"{top}/{BACKUPS}/{time.time_ns()}"
    boundary = shallow_commits(repository) if SHALLOW in names else []
    with repository.as_owner():
        for name in names:
            os.makedirs(os.path.dirname(f"{backup_dir}/{name}"), exist_ok=True)
            # .git/shallow is replaced atomically below, as `find` would not notice its loss.
            if name != SHALLOW or not boundary:
                os.rename(f"{top}/{name}", f"{backup_dir}/{name}")
    if boundary:
        text = "".join(commit + "\n" for commit in boundary)
        files.write(f"{top}/{SHALLOW}", text.encode(), owner=repository.owner)
    # Each ref below git.REFS is named after its commit, so the name is enough to recreate it.
    commits = filter(git.is_id, (name[len(git.REFS) :] for name in names))
    complete = filter(repository.has_whole, commits)
    repository.update_refs([f"update {git.REFS}{commit} {commit}" for commit in complete])
    warn(f"our git refs were damaged, as by a power cut, and are repaired; see {top}/{BACKUPS}")
    return "damaged", "repaired"
