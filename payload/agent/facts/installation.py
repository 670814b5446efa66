"""
Reports which node is installed on this host, and fingerprints of the machine and its git checkout.
Equal fingerprints reveal that two inventory hosts are one machine, or share one checkout.
"""

from __future__ import annotations

import os
import re

from agent import state
from agent.machine import machine
from agent.release import release
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

NETWORK_FILE_SYSTEMS = (
    "nfs",
    "cifs",
    "smb",
    "ceph",
    "lustre",
    "gpfs",
    "beegfs",
    "wekafs",
    "virtiofs",
    "9p",
)


def release_node() -> str | None:
    content = release.load(release.current()) or {}
    node: str | None = content.get("launch", {}).get("environment", {}).get("RINGRIFT_NODE_ID")
    return node


def nodes() -> list[str]:
    """
    Returns the installed node's name, or the old and the new name during a rename. An installation
    that was cloned from another machine's disk does not count.
    """
    if machine.is_copy():
        return []
    names = (release_node(), (state.load()["lastRun"] or {}).get("node"))
    return list(dict.fromkeys(name for name in names if name))


def digest(*parts: object) -> str:
    return str(files.sha(repr(parts).encode())[:16])


def kernel(mounts: str) -> object:
    """Identifies the kernel by its boot ID, or by its boot time where a container fakes that ID."""
    if f" {machine.BOOT_ID} " not in mounts:
        return machine.boot_id() or os.urandom(8)
    return re.findall(r"btime \d+", files.text_of("/proc/stat")), os.uname().version


def running_machine() -> str | None:
    """Returns an ID that differs even between cloned VMs, and between containers on one host."""
    boot = machine.boot_id()
    if not boot:
        return None
    root, processes = os.stat("/"), os.stat("/proc/self/ns/pid")
    return digest(boot, processes.st_ino, root.st_dev, root.st_ino, os.uname().nodename)


def exported_path(path: str, mounts: str) -> str | None:
    """Returns the path on its file server, or None if local. `mounts` is /proc's mountinfo."""
    found, longest = None, -1
    for line in mounts.splitlines():
        words = [re.sub(r"\\040", " ", word) for word in line.split(" ")]
        root, point = words[3], words[4].rstrip("/")
        kind, source = words[words.index("-") + 1 :][:2]
        if len(point) >= longest and (path + "/").startswith(point + "/"):
            is_remote = kind.startswith(NETWORK_FILE_SYSTEMS) or (
                kind.startswith("fuse") and kind != "fuseblk"
            )
            export = source.rpartition(":/")[2] if ":/" in source else ""
            remote = os.path.normpath("/".join([".", export, root, path[len(point) :]]))
            found, longest = remote if is_remote and "overlay" not in kind else None, len(point)
    return found


def checkout(path: str) -> dict[str, Any]:
    """Fingerprints a checkout. On cloned disks, `folder` is the same but `disk` differs."""
    wanted = existing = os.path.realpath(path)
    while not os.path.exists(existing):
        existing = os.path.dirname(existing)
    info = os.stat(existing)
    mounts = files.text_of("/proc/self/mountinfo")
    exported = exported_path(existing, mounts)
    return {
        "folder": digest(info.st_ino, info.st_ctime_ns, os.path.relpath(wanted, existing)),
        "disk": digest(exported) if exported else digest(kernel(mounts), info.st_dev),
        "isRemote": exported is not None,
    }


def fact(path: str | None) -> dict[str, Any]:
    return {
        "nodes": nodes(),
        "machine": running_machine(),
        "checkout": checkout(path) if path else None,
    }
