"""
Finds the programs that the team's daemon calls by a bare name, and that are not on the PATH that we
give it. It only looks at files: it runs neither these programs nor a login's profile.
"""

from __future__ import annotations

import os
import pwd

from agent.machine import inspection
from agent.macos import IS_MAC
from agent.paths import VENV
from agent.python import runtime
from agent.release import daemon_env, provider_access, release
from agent.system import shell
from agent.takeover import old_processes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Iterable, Mapping, TypedDict

    class MissingPrograms(TypedDict):
        awsFolder: str | None
        lost: list[str]
        needsSudo: bool


# RingRift's daemon and training loop call these programs by a bare name, and `npx` calls `node`.
# They also call Python, which our venv has, and Tailscale's programs, which the forwarders replace.
CALLED = """
    aria2c aws cloudflared curl git hcloud hostname ip kill launchctl ls lsof node npx nvidia-smi
    pgrep pkill prometheus ps rsync runpodctl scp sqlite3 ssh sudo sysctl systemctl tar vastai
    vm_stat vultr-cli wget which
"""
# A stand-in refuses to run each of these commands while the daemon's key for it is empty.
PROVIDER_KEYS = {
    "hcloud": "HCLOUD_TOKEN",
    "runpodctl": "RUNPOD_API_KEY",
    "vastai": "VAST_API_KEY",
    "vultr-cli": "VULTR_API_KEY",
}
# A stand-in looks for the real command in these folders too, after those of PATH.
STAND_IN_FOLDERS = ("~/.local/bin", "~/local/aws-cli", "/opt/homebrew/bin")
# The installers of pip, AWS, Homebrew and snap put `aws` into these folders.
AWS_FOLDERS = (*STAND_IN_FOLDERS, "/snap/bin")


def find_in(folders: Iterable[str], name: str) -> str | None:
    paths = (os.path.join(folder, name) for folder in folders)
    return next((path for path in paths if os.path.isfile(path) and os.access(path, os.X_OK)), None)


def expand(folder: str, home: str) -> str:
    return home + folder[1:] if folder.startswith("~") else folder


class Lookup:
    """Looks for programs as a daemon with these variables does. `image` has a container's own."""

    def __init__(self, variables: Mapping[str, str], image: Mapping[str, str], home: str) -> None:
        self.variables, self.home = variables, home
        folders = f"{variables['PATH']}:{image.get('PATH', '')}".split(":")
        self.has_stand_ins = provider_access.STAND_INS in folders
        self.folders = [one for one in folders if one not in ("", provider_access.STAND_INS)]

    def finds(self, name: str) -> bool:
        has_stand_in = self.has_stand_ins and (name == "aws" or name in PROVIDER_KEYS)
        further = [expand(one, self.home) for one in STAND_IN_FOLDERS] if has_stand_in else []
        return find_in(self.folders + further, name) is not None

    def withholds(self, name: str) -> bool:
        key = PROVIDER_KEYS.get(name)
        return self.has_stand_ins and key is not None and self.variables.get(key) == ""


def folder_of_aws(home: str) -> str | None:
    """Returns the first of the usual folders that has an `aws`, as it is written in that list."""
    return next((one for one in AWS_FOLDERS if find_in([expand(one, home)], "aws")), None)


def lost_programs(old_pid: int, lookup: Lookup) -> list[str]:
    """Returns the paths of the programs that the old daemon finds, and the new one would not."""
    cwd = inspection.link_of(old_pid, "cwd")
    search = old_processes.environment_of(old_pid).get("PATH", os.defpath)
    folders = [os.path.normpath(os.path.join(cwd, one)) for one in search.split(":")]
    # A probe without root, as of a Mac with a sudo password, takes our own daemon for an old one.
    if f"{VENV}/bin" in folders:
        return []
    names = [name for name in CALLED.split() if not (lookup.finds(name) or lookup.withholds(name))]
    return [path for path in (find_in(folders, name) for name in names) if path]


def installed_variables() -> dict[str, str]:
    """Returns the variables of the current release, or the PATH that a first one would have."""
    current = release.current()
    installed = release.load(current) if current else None
    given = installed["launch"]["environment"] if installed else {}
    return {"PATH": f"{VENV}/bin:{shell.PATH}", **given}


def fact(
    request: Mapping[str, Any], old_daemon: Mapping[str, Any] | None
) -> MissingPrograms | None:
    """
    Reports an `aws` in a usual folder that the daemon does not find, and what it would lose by
    replacing `old_daemon`. A run asks about the release that it wants, and other commands about the
    installed one. Returns None if nothing is missing.
    """
    try:
        account = pwd.getpwnam(request["user"])
    except KeyError:
        return None
    aws_folder = folder_of_aws(account.pw_dir)
    if not aws_folder and not old_daemon:
        return None
    if "python" in request:
        spec = dict(request["python"], isMac=IS_MAC)
        image = runtime.Wanted(spec, request["aiServicePath"]).environment
    else:
        image = daemon_env.image_variables()
    lookup = Lookup(request.get("daemonVariables") or installed_variables(), image, account.pw_dir)
    aws_folder = None if lookup.finds("aws") else aws_folder
    lost = lost_programs(old_daemon["pid"], lookup) if old_daemon else []
    if aws_folder:
        # An `aws` that has its own report is not named twice.
        named = expand(aws_folder, account.pw_dir) + "/aws"
        lost = [path for path in lost if path != named]
    if not aws_folder and not lost:
        return None
    return {"awsFolder": aws_folder, "lost": lost, "needsSudo": account.pw_uid != 0}
