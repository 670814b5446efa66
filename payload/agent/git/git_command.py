"""Builds git's command line and environment, so that git 2.25+ behaves alike on every host."""

from __future__ import annotations

import os

from agent.system import shell

TYPE_CHECKING = False
if TYPE_CHECKING:
    from pwd import struct_passwd
    from typing import Sequence, TypedDict

    class Status(TypedDict):
        commit: str
        dirty: bool


# SETTINGS override the host's git config, whose credentials, certificates and filters still apply.
SETTINGS = (
    # Run nothing in the background. Keep fetched objects in packs, which git syncs to disk.
    "gc.autoDetach=false",
    "maintenance.autoDetach=false",
    "fetch.unpackLimit=1",
    # From 2.36 on, git can also flush refs and the index before it renames them.
    "core.fsync=all",
    # Fetch only the requested commit, and prune nothing.
    "fetch.recurseSubmodules=false",
    "fetch.prune=false",
    "protocol.version=2",
    # Do not run hooks that the checkout's owner has installed.
    "core.hooksPath=/dev/null",
    "core.fsmonitor=",
    # Keep line endings as they were committed.
    "core.autocrlf=input",
    "core.eol=lf",
    "core.safecrlf=false",
    # Ignore the executable bit, which some volumes set on every file or on none.
    "core.fileMode=false",
    "core.quotePath=false",
    # Skip the ownership check for submodules. `command` avoids it for the checkout itself.
    "safe.directory=*",
)


def top_of(path: str) -> str | None:
    """Returns the nearest folder at or above this one that has a `.git`."""
    folder = os.path.realpath(path)
    while not os.path.lexists(folder + "/.git"):
        if folder == "/":
            return None
        folder = os.path.dirname(folder)
    return folder


def command(path: str, *args: str) -> list[str]:
    """
    Returns git's command line. The explicit --git-dir and --work-tree override `core.worktree`, and
    skip the ownership check, which `-c safe.directory` cannot turn off before git 2.38.
    """
    top = None if args[0] == "init" else top_of(path)
    locations = [f"--git-dir={top}/.git", f"--work-tree={top}"] if top else []
    options = [word for setting in SETTINGS for word in ("-c", setting)]
    return ["git", *options, "-C", path, *locations, *args]


def account(user: str) -> struct_passwd | None:
    """Returns the account as which git runs, or None if the agent need not change its user."""
    return shell.account(user) if user != "root" and os.geteuid() == 0 else None


def environment(passwd: struct_passwd | None) -> dict[str, str]:
    env: dict[str, str] = shell.environment(
        GIT_OPTIONAL_LOCKS="0", GIT_TERMINAL_PROMPT="0", GIT_DEFAULT_HASH="sha1"
    )
    if passwd:
        env.update(HOME=passwd.pw_dir, USER=passwd.pw_name, LOGNAME=passwd.pw_name)
    return env


def look(path: str, user: str, *args: str) -> list[str] | None:
    """Runs a read-only git command, and returns its output lines, or None if it fails."""
    passwd = account(user)
    code, output = shell.look(command(path, *args), 15, environment(passwd), passwd)
    return None if code else os.fsdecode(output).split("\n")


def is_change(folder: str, line: str) -> bool:
    """Tells whether a status line is a real change. Files below a symlink only seem deleted."""
    if line.startswith("1 .D "):
        parent = os.path.dirname(line.split(" ", 8)[8].lstrip('"'))
        while parent:
            if os.path.islink(f"{folder}/{parent}"):
                return False
            parent = os.path.dirname(parent)
    return line.startswith(("1 ", "2 ", "u "))


def status(path: str, user: str, ignored: Sequence[str]) -> Status | None:
    """Returns HEAD's commit, and whether tracked files other than `ignored` were modified."""
    if not top_of(path):
        return None
    relative = [one[len(path) + 1 :] for one in ignored if one.startswith(path + "/")]
    options = ("--porcelain=v2", "--branch", "--no-ahead-behind", "--untracked-files=no")
    excluded = (":(exclude,literal)" + one for one in relative)
    lines = look(path, user, "status", *options, "--ignore-submodules=all", "--", ":/", *excluded)
    found = lines or look(path, user, "rev-parse", "-q", "--verify", "HEAD") or []
    commits = (line.replace("# branch.oid ", "") for line in found)
    commit = next((one for one in commits if len(one) in (40, 64) and one.isalnum()), None)
    is_dirty = lines is None or any(is_change(path, line) for line in lines)
    return {"commit": commit, "dirty": is_dirty} if commit else None


def commit(path: str | None, ours: Sequence[str] = (), user: str = "root") -> Status | None:
    """Returns the status of a checkout, or None if it is none. `ours` are files that we write."""
    if not path or not os.path.isdir(path):
        return None
    return status(path, user, ours)
