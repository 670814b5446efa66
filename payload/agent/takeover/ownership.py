"""Finds the files that the daemon's next user cannot use, and gives them to that user."""

from __future__ import annotations

import os
import stat

from agent import state
from agent.paths import BASE, BYTECODE
from agent.system import files, modes, shell

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

# The daemon writes below these folders of ai-service, and reads its settings from these files.
WRITTEN = ("data", "logs", "models", "ai-service")
READ = (".env", ".env.local")


class Access:
    """Tells from a file's mode what a user may do with it."""

    def __init__(self, user: str) -> None:
        account = shell.account(user)
        self.uid, self.gid = account.pw_uid, account.pw_gid
        self.groups = os.getgrouplist(user, self.gid)

    def allows(self, info: os.stat_result, wanted: int) -> bool:
        """`wanted` is made of os.R_OK, os.W_OK and os.X_OK. An owner's own modes are its choice."""
        granted = info.st_mode >> (3 if info.st_gid in self.groups else 0)
        return self.uid in (0, info.st_uid) or granted & wanted == wanted


def entries(top: str) -> Iterator[tuple[str, os.stat_result]]:
    """Yields a folder or file and everything below it, but no link."""
    waiting = [os.path.realpath(top)]
    while waiting:
        path = waiting.pop()
        try:
            info = os.lstat(path)
            if stat.S_ISDIR(info.st_mode):
                waiting += [f"{path}/{name}" for name in os.listdir(path)]
        except OSError:
            # A running daemon deletes files too.
            continue
        if not stat.S_ISLNK(info.st_mode):
            yield path, info


def refused(folder: str, user: str, former: str) -> Iterator[tuple[str, os.stat_result]]:
    """Yields the daemon's files, owned by its former user or by root, that `user` cannot use."""
    access = Access(user)
    if access.uid == 0:
        return
    tops = [f"{folder}/{name}" for name in (*WRITTEN, *READ)]
    # The team links single folders, such as data/games, to other volumes.
    tops += [path for path in files.matching(folder + "/data/*") if os.path.islink(path)]
    for top in tops:
        wanted = os.R_OK if top.endswith(READ) else os.R_OK | os.W_OK
        for path, info in entries(top):
            if not access.allows(info, wanted) and is_owned_by(info, former):
                yield path, info


def is_owned_by(info: os.stat_result, former: str) -> bool:
    """A user that was deleted has only its number."""
    owner = files.owner_name(info.st_uid)
    return owner in ("root", former) or owner.isdigit()


def give(paths: list[str], user: str) -> tuple[str, str] | None:
    account = shell.account(user)
    for path in filter(os.path.lexists, paths):
        modes.attempt(os.lchown, path, account.pw_uid, account.pw_gid)
    return (f"{len(paths)} files of another user", f"given to {user}") if paths else None


def give_data(folder: str, user: str, former: str) -> tuple[str, str] | None:
    """Gives the daemon's files to its next user. Call it while no daemon runs."""
    return give([path for path, _ in refused(folder, user, former)], user)


def moves(release: dict[str, Any], former: dict[str, Any]) -> bool:
    """Returns whether two releases differ in their user or their folder."""
    return len({(one["user"], one["launch"]["workingDirectory"]) for one in (release, former)}) > 1


def follow_release(release: dict[str, Any], former: dict[str, Any]) -> tuple[str, str] | None:
    """Gives the data and the secret files to a release's user, also on the way back."""
    if not moves(release, former):
        return None
    give(list(release["secrets"]), release["user"])
    return give_data(release["launch"]["workingDirectory"], release["user"], former["user"])


def give_own_files(spec: dict[str, Any], former: str | None) -> tuple[str, str] | None:
    """Gives our folders and secret files to the user that the services of `prepare` will have."""
    user = spec["python"]["user"]
    uid = shell.account(user).pw_uid
    # A README makes the folder that its owner's service writes to.
    ours = [one["path"] for one in spec["files"] if one["owner"] == user]
    tops = [
        os.path.dirname(one) for one in ours if one.startswith(BASE) and one.endswith("/README")
    ]
    tops = [top for top in tops if os.path.isdir(top) and os.stat(top).st_uid != uid]
    if former not in (None, user):
        of_others = [one["secrets"] for one in spec["services"] if one["user"] != user]
        tops += [BYTECODE, *set(state.load()["secrets"]).difference(*of_others)]
    return give([path for top in tops for path, info in entries(top) if info.st_uid != uid], user)
