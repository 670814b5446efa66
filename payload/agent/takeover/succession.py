"""
Checks in advance that a new daemon can replace the running one, when p2p-fleet first takes over or
the daemon's user or folder changes. components/fleet/conditions/succession.ts acts on the result.
In the agent's state, `good` is the digest of the last healthy release, if there is one.
"""

from __future__ import annotations

import itertools
import os
import stat

from agent import state
from agent.journal import Held
from agent.paths import NEXT_VENV, PYTHON
from agent.python import runtime_switch
from agent.release import release
from agent.system import files, mounts
from agent.takeover import old_processes, ownership
from agent.upkeep import built_on

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# components/fleet/conditions/succession.ts recognizes the step by this name.
START_STEP = "start check"
# Files with these suffixes hold no data that is worth moving to a new folder.
NO_DATA = (".lock", ".pid", "-wal", "-shm", ".gitkeep", ".gitignore", ".md")
MAX_SCANNED_FILES = 200_000


def place_of(digest: str | None) -> dict[str, Any] | None:
    """Returns the user and the folder of a release."""
    content = release.load(digest)
    if not content:
        return None
    return {"user": content["user"], "folder": content["launch"]["workingDirectory"]}


def first_daemon() -> dict[str, Any] | None:
    """Describes the daemon that predates p2p-fleet, unless a release has replaced it already."""
    if state.load()["good"]:
        return None
    return old_processes.old_daemon(list(old_processes.foreign_processes()))


def fact(folder: str, user: str, old: dict[str, Any] | None) -> dict[str, Any] | None:
    """
    Reports the obstacles to running the daemon as `user` in `folder`, or None if it is already
    deployed that way or the host has no daemon. `old` describes the daemon that predates p2p-fleet.
    """
    deployed = place_of(state.load()["good"])
    current = deployed or old
    if not current or deployed == {"user": user, "folder": folder}:
        return None
    return {
        "user": current["user"],
        "folder": current["folder"],
        "closed": inaccessible_folder(folder, user),
        "readOnly": read_only_folder(folder),
        "foreign": unwritable_file(folder, user, current),
        "leftBehind": left_behind(current["folder"], folder),
    }


def inaccessible_folder(folder: str, user: str) -> str | None:
    """Returns the first folder on the way to `folder` that the user may not enter, or None."""
    parts, access = os.path.realpath(folder).split("/"), ownership.Access(user)
    parents = filter(os.path.isdir, ("/".join(parts[:end]) for end in range(2, len(parts) + 1)))
    return next((path for path in parents if not access.allows(os.stat(path), os.X_OK)), None)


def read_only_folder(folder: str) -> str | None:
    paths = filter(os.path.isdir, (f"{folder}/{name}" for name in ("data", "logs")))
    checked = (path for path in paths if not mounts.is_exempt(path, os.path.realpath(path)))
    return next((path for path in checked if os.statvfs(path).f_flag & os.ST_RDONLY), None)


def unwritable_file(folder: str, user: str, current: dict[str, Any]) -> dict[str, str] | None:
    """
    Returns a file that the new user cannot write. If the ctime of the daemon's script shows that an
    operator ran chown after the `current` daemon started, files changed since then are ignored.
    That daemon keeps creating such files, and we change their owner once it has stopped.
    """
    script = f"{folder}/{built_on.ENTRY}"
    chowned_at = os.stat(script).st_ctime if os.path.exists(script) else 0
    was_chowned = chowned_at > (current.get("startedAt") or chowned_at) + 1
    for path, info in ownership.refused(folder, user, current["user"]):
        if not was_chowned or info.st_ctime < chowned_at:
            return {"path": path, "owner": files.owner_name(info.st_uid)}
    return None


def left_behind(old: str, new: str) -> dict[str, Any] | None:
    """Returns a data file that only the old folder has, and whether that folder can be renamed."""
    if os.path.realpath(old) == os.path.realpath(new):
        return None
    for name in ("models", "data"):
        top = os.path.realpath(f"{old}/{name}")
        for path, info in itertools.islice(ownership.entries(top), MAX_SCANNED_FILES):
            relative = name + path[len(top) :]
            is_data = stat.S_ISREG(info.st_mode) and not path.endswith(NO_DATA)
            if is_data and not os.path.exists(f"{new}/{relative}"):
                return {"path": relative, "canRename": can_rename(old, new)}
    return None


def can_rename(old: str, new: str) -> bool:
    """Returns whether the new checkout does not exist yet, and would be on the same volume."""
    ancestor = checkout = os.path.dirname(new) if new.endswith("/ai-service") else new
    while not os.path.exists(ancestor):
        ancestor = os.path.dirname(ancestor)
    return ancestor != checkout and os.stat(ancestor).st_dev == os.stat(old).st_dev


def follow(spec: dict[str, Any]) -> tuple[str, str] | None:
    """Updates our records after the checkout has moved, and file owners after a change of user."""
    before, folder = place_of(state.load()["good"]) or {}, spec["aiServicePath"]
    old = before.get("folder", folder)
    if old != folder and os.path.realpath(old) == os.path.realpath(folder):
        saved = state.load()
        for record in (saved["originals"], saved["placed"]):
            for path in [path for path in record if path.startswith(old + "/")]:
                record[folder + path[len(old) :]] = record.pop(path)
        state.save(saved)
    return ownership.give_own_files(spec, before.get("user"))


def is_due(spec: dict[str, Any]) -> bool:
    """Tells whether this deployment is a takeover, or changes the daemon's user or folder."""
    wanted = {"user": spec["python"]["user"], "folder": spec["aiServicePath"]}
    return place_of(state.load()["good"]) not in (None, wanted) or first_daemon() is not None


def check_start(spec: dict[str, Any]) -> None:
    """Raises Held, which stops the deployment, if the new user could not import the sources."""
    folder, user = spec["aiServicePath"], spec["python"]["user"]
    launch = {"workingDirectory": folder, "environment": {"PYTHONPATH": folder}}
    python = NEXT_VENV + "/bin/python" if runtime_switch.is_pending() else PYTHON
    found = built_on.walk_sources({"launch": launch, "user": user}, [], python)
    provided = built_on.load().get("sources", {}).get("provided", [])
    lacking = sorted(set(found["unknown"]) - set(provided))
    if lacking:
        raise Held(
            f"the new daemon would lack the Python packages {', '.join(lacking)}. Name the "
            "environment that has them in venv_activate, or install them on all hosts: "
            "pulumi config set p2p:requirements requirements.txt"
        )
    faults = found["faults"] + found["missing"]
    if faults:
        raise Held(f"the new daemon could not start as {user}: {faults[0]}. Mend that file")
