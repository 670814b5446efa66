"""Changes the owner of the daemon's files when the daemon is about to run as another user."""

from __future__ import annotations

import itertools
import os
import stat

from agent import state
from agent.paths import BASE, BYTECODE
from agent.system import files, modes, shell

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

# The daemon only reads these subfolders of its working directory. It may write to any other.
CODE = ("app", "archive", "config", "deploy", "docs", "scripts", "tests", "venv", "__pycache__")
# Users may symlink these folders to other volumes, so symlinks are followed here.
LINKED = ("data", "logs", "models", "data/*")
ENV_FILES = (".env", ".env.local")
# The daemon also keeps databases, locks and logs under fixed names in /tmp and /dev/shm.
IN_TMP = "ringrift* training_heartbeat.json auto_export_*.log npz_export.log jsonl_aggregate.log"
TEMPORARY = [*("/tmp/" + name for name in IN_TMP.split()), "/dev/shm/ringrift", "/dev/shm/games"]


class Access:
    """Tells from a file's mode what a user may do with it."""

    def __init__(self, user: str) -> None:
        account = shell.account(user)
        self.uid, self.gid = account.pw_uid, account.pw_gid
        self.groups = [gid % (1 << 32) for gid in shell.with_group(os.getgrouplist, account)]

    def allows(self, info: os.stat_result, wanted: int) -> bool:
        """Checks a mask of os.R_OK, os.W_OK and os.X_OK. Root and the owner always pass."""
        granted = info.st_mode >> (3 if info.st_gid in self.groups else 0)
        return self.uid in (0, info.st_uid) or granted & wanted == wanted


def entries(root: str) -> Iterator[tuple[str, os.stat_result]]:
    """Yields (path, stat) for a path and everything below it, skipping symlinks."""
    stack = [root]
    while stack:
        path = stack.pop()
        try:
            info = os.lstat(path)
            if stat.S_ISDIR(info.st_mode):
                stack += [f"{path}/{name}" for name in os.listdir(path)]
        except OSError:
            # The running daemon may have deleted the file meanwhile.
            continue
        if not stat.S_ISLNK(info.st_mode):
            yield path, info


def refused(folder: str, user: str, former: str) -> Iterator[tuple[str, os.stat_result]]:
    """Yields the daemon's files, owned by its former user or by root, that `user` cannot use."""
    access = Access(user)
    if access.uid == 0:
        return
    folder = os.path.realpath(folder)
    below = [path for path in files.matching(folder + "/*") if os.path.basename(path) not in CODE]
    links = [
        one for name in LINKED for one in files.matching(f"{folder}/{name}") if os.path.islink(one)
    ]
    roots = [*filter(os.path.isdir, below), *map(os.path.realpath, links)]
    written = itertools.chain(itertools.islice(entries(folder), 1), *map(entries, roots))
    read = (one for name in ENV_FILES for one in entries(f"{folder}/{name}"))
    for found, wanted in ((written, os.R_OK | os.W_OK), (read, os.R_OK)):
        for path, info in found:
            if not access.allows(info, wanted) and is_owned_by(info, former):
                yield path, info


def temporary_files(owner: str) -> list[str]:
    """Lists a user's files in TEMPORARY. Linux may keep even root from writing to those."""
    roots = [path for pattern in TEMPORARY for path in files.matching(pattern)]
    found = (one for root in roots for one in entries(root))
    return [path for path, info in found if files.owner_name(info.st_uid) == owner]


def is_owned_by(info: os.stat_result, former: str) -> bool:
    """Tells whether a file belongs to root, to the former user or to a deleted user."""
    owner = files.owner_name(info.st_uid)
    return owner in ("root", former) or owner.isdigit()


def give(paths: list[str], user: str) -> tuple[str, str] | None:
    account = shell.account(user)
    for path in filter(os.path.lexists, paths):
        modes.attempt(os.lchown, path, account.pw_uid, account.pw_gid)
    return (f"{len(paths)} files of another user", f"given to {user}") if paths else None


def give_data(folder: str, user: str, former: str) -> tuple[str, str] | None:
    """Makes `user` the owner of the daemon's files. The daemon must be stopped."""
    paths = [path for path, _ in refused(folder, user, former)]
    return give(paths + (temporary_files(former) if former != user else []), user)


def moves(release: dict[str, Any], former: dict[str, Any]) -> bool:
    """Returns whether two releases differ in their user or their folder."""
    return len({(one["user"], one["launch"]["workingDirectory"]) for one in (release, former)}) > 1


def follow_release(release: dict[str, Any], former: dict[str, Any]) -> tuple[str, str] | None:
    """Makes a release's user the owner of the data and the secrets, also in a rollback."""
    if not moves(release, former):
        return None
    give(list(release["secrets"]), release["user"])
    return give_data(release["launch"]["workingDirectory"], release["user"], former["user"])


def give_own_files(spec: dict[str, Any], former: str | None) -> tuple[str, str] | None:
    """Makes the daemon's new user the owner of p2p-fleet's service folders and secret files."""
    user = spec["python"]["user"]
    uid = shell.account(user).pw_uid
    # The user owns a README or the observer's switch in each folder that it writes to.
    owned = [one["path"] for one in spec["files"] if one["owner"] == user]
    marks = ("/README", "/observer/switch")
    roots = [os.path.dirname(one) for one in owned if one.startswith(BASE) and one.endswith(marks)]
    roots = [root for root in roots if os.path.isdir(root) and os.stat(root).st_uid != uid]
    if former not in (None, user):
        other_secrets = [one["secrets"] for one in spec["services"] if one["user"] != user]
        roots += [BYTECODE, *set(state.load()["secrets"]).difference(*other_secrets)]
    return give(
        [path for root in roots for path, info in entries(root) if info.st_uid != uid], user
    )
