"""Checks that a node's installation folder fits this machine, before anything is changed."""

from __future__ import annotations

import json
import os
import pwd
import shlex
import shutil
import subprocess

from node_folder import InstallError, NodeFolder

NODE_ID = "/etc/ringrift/node-id"
INSTALLED = "/opt/ringrift-p2p/current"
STATE = "/opt/ringrift-p2p/state/state.json"
INFO_SCRIPT = """
import json, sys
try:
    import ssl
    tls = [ssl.HAS_TLSv1_3, ssl.OPENSSL_VERSION]
except (AttributeError, ImportError):
    tls = [False, "no usable ssl module"]
print(json.dumps([list(sys.version_info[:2])] + tls))
"""
TRAINING_RUNS = "training runs here; run this again later, or with --end-jobs"
PYTHON_HINT = (
    "install Python 3.10 or newer (on a Mac from Homebrew or python.org, not Apple's own),"
    " or name a venv of one with venv_activate in the inventory"
)


def check_format(folder: NodeFolder) -> None:
    """Raises InstallError if this host's state file has a newer format than the installer's."""
    own = folder.manifest["writtenBy"]
    try:
        with open(STATE, encoding="utf-8") as stream:
            found = json.load(stream)["writtenBy"]
        is_newer = found["format"] > own["format"]
    except (OSError, ValueError, LookupError, TypeError):
        return
    if is_newer and not folder.allows_downgrade:
        raise InstallError(
            f"this machine has format {found['format']}, and this folder of p2p-fleet"
            f" {own['version']} knows formats up to {own['format']}: use a folder of p2p-fleet"
            f" {found.get('version')} or newer, or go back with --allow-downgrade"
        )


def installed_fleet_id() -> object:
    try:
        with open(STATE, encoding="utf-8") as stream:
            return json.load(stream)["fleetId"]
    except (OSError, ValueError, LookupError, TypeError):
        return None


def check_identity(folder: NodeFolder) -> None:
    try:
        with open(NODE_ID, encoding="utf-8") as stream:
            installed = stream.read().strip()
    except FileNotFoundError:
        return
    if installed != folder.node and os.path.exists(INSTALLED):
        raise InstallError(
            f"this machine is the node {installed}, but the folder is for {folder.node};"
            " to replace that node, run install.sh --uninstall first"
        )
    if installed_fleet_id() != folder.prepare.get("fleetId") and os.path.exists(INSTALLED):
        raise InstallError(
            f"this machine is the node {installed} of a fleet with another p2p:fleetId;"
            " to take it from there, run install.sh --uninstall first"
        )


def check_stack(folder: NodeFolder, recorded: str | None) -> None:
    """Raises InstallError if another stack with the folder's fleet ID has this machine."""
    own = folder.manifest.get("stacks")
    if own is None or recorded is None or recorded in own or folder.claims_host:
        return
    if installed_fleet_id() == folder.prepare.get("fleetId"):
        raise InstallError(
            f"this machine belongs to the stack {recorded}, and the folder is from the stack"
            f" {folder.prepare['stack']}; --claim-hosts takes it from there"
        )


def check_machine(folder: NodeFolder) -> None:
    user = folder.prepare["python"]["user"]
    try:
        pwd.getpwnam(user)
    except KeyError:
        raise InstallError(
            f"there is no user {user} here; ssh_user in the inventory names the daemon's user"
        ) from None
    checkout = folder.prepare["aiServicePath"]
    if not folder.prepare["source"] and not os.path.isdir(checkout):
        raise InstallError(
            f"{checkout} does not exist; check the daemon out there, or correct ringrift_path"
            " and ssh_user in the inventory"
        )


def check_inventory(folder: NodeFolder) -> None:
    """Refuses to overwrite the inventory file that the Pulumi stack itself reads."""
    source, path = folder.manifest.get("stackInventory"), folder.inventory_copy()
    if not (source and path and os.path.exists(path)):
        return
    # Also compare the inode, because a Mac's host name changes with its network.
    if source["machine"] == os.uname().nodename or source["inode"] == str(os.stat(path).st_ino):
        raise InstallError(
            f"the stack reads {path}, which the daemon's copy would replace. Run this in the"
            f" stack's project, and then up: cp {shlex.quote(path)} fleet_hosts.yaml &&"
            " pulumi config set p2p:inventory fleet_hosts.yaml"
        )


def check_manager(folder: NodeFolder) -> None:
    manager = folder.prepare["manager"]
    if manager == "launchd" and not shutil.which("launchctl"):
        raise InstallError("this folder is for macOS; set supervisor in the inventory")
    if manager != "launchd" and os.uname().sysname == "Darwin":
        raise InstallError("this folder is for Linux; set supervisor: launchd in the inventory")


def interpreters(folder: NodeFolder) -> list[str]:
    """Returns the inventory's interpreter if it exists, or every python3 on the PATH."""
    named = folder.prepare["python"]["interpreter"]
    paths = dict.fromkeys(os.path.join(directory, named) for directory in os.get_exec_path())
    return [path for path in paths if os.path.isabs(path) and os.path.isfile(path)]


def inspect(folder: NodeFolder, path: str) -> tuple[list[int], str | None] | None:
    """Returns an interpreter's version and its TLS problem, if any; None if it does not run."""
    # Never run the interpreter as root, because the daemon's user may be able to modify it.
    account = pwd.getpwnam(folder.prepare["python"]["user"])

    def drop_root() -> None:
        if os.geteuid() != account.pw_uid:
            os.setgroups([])
            os.setgid(account.pw_gid)
            os.setuid(account.pw_uid)

    try:
        output = subprocess.check_output(
            [path, "-IBc", INFO_SCRIPT],
            stderr=subprocess.DEVNULL,
            timeout=60,
            cwd="/",
            preexec_fn=drop_root,
        )
        version, has_tls, library = json.loads(output)
    except (OSError, ValueError, subprocess.SubprocessError):
        return None
    if has_tls or all(service["name"] != "forwarder" for service in folder.prepare["services"]):
        return version, None
    return version, f"{path} has no TLS 1.3 ({library}), which the path forwarder needs"


def check_tls(folder: NodeFolder) -> None:
    """Raises InstallError if no interpreter has TLS 1.3. Other faults are left to a later phase."""
    answers = [
        answer for answer in (inspect(folder, path) for path in interpreters(folder)) if answer
    ]
    if answers and all(problem for _, problem in answers):
        raise InstallError(f"{answers[0][1]}; {PYTHON_HINT}")


def choose_python(folder: NodeFolder, in_use: str | None = None) -> str:
    """Returns the first interpreter that is fit for the daemon and the forwarder."""
    problems = []
    is_named = os.path.isabs(folder.prepare["python"]["interpreter"])
    for path in ([in_use] if in_use and not is_named else []) + interpreters(folder):
        answer = inspect(folder, path)
        if answer is None:
            problems.append(f"{path} does not run")
        elif answer[1] is not None:
            problems.append(answer[1])
        elif answer[0] < [3, 10]:
            problems.append(f"{path} is older than Python 3.10")
        else:
            return path
    missing = f"there is no {folder.prepare['python']['interpreter']}"
    raise InstallError("; ".join([*(problems or [missing]), PYTHON_HINT]))
