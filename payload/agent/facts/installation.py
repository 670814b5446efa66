"""
Reports whose installation this is, and IDs that show if two hosts share a machine or checkout.
"""

from __future__ import annotations

import os
import re

from agent import state
from agent.release import release
from agent.system import files, machine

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
    Returns the release's node, then that of the last run: two while a rename is not finished. What
    came with another machine's disk is nobody's.
    """
    if machine.is_copy():
        return []
    names = (release_node(), (state.load()["lastRun"] or {}).get("node"))
    return list(dict.fromkeys(name for name in names if name))


def digest(*parts: object) -> str:
    return str(files.sha(repr(parts).encode())[:16])


def kernel(mounts: str) -> object:
    """
    Returns a value that is equal for containers on one host. LXC and systemd-nspawn give each a
    boot ID of its own.
    """
    if f" {machine.BOOT_ID} " not in mounts:
        return machine.boot_id() or os.urandom(8)
    return re.findall(r"btime \d+", files.text_of("/proc/stat")), os.uname().version


def running_machine() -> str | None:
    """Returns an ID that differs between copies of an image, and between a kernel's containers."""
    boot = machine.boot_id()
    if not boot:
        return None
    root, processes = os.stat("/"), os.stat("/proc/self/ns/pid")
    return digest(boot, processes.st_ino, root.st_dev, root.st_ino, os.uname().nodename)


def exported_path(path: str, mounts: str) -> str | None:
    """
    Returns a path's place on its file server, whose name may differ between hosts; None if local.
    """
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
            place = os.path.normpath("/".join([".", export, root, path[len(point) :]]))
            found, longest = place if is_remote and "overlay" not in kind else None, len(point)
    return found


def checkout(path: str) -> dict[str, Any]:
    """
    Returns the IDs of a checkout. `folder` is also equal on copies of a disk; `disk` tells those
    apart.
    """
    wanted = there = os.path.realpath(path)
    while not os.path.exists(there):
        there = os.path.dirname(there)
    info = os.stat(there)
    mounts = files.text_of("/proc/self/mountinfo")
    exported = exported_path(there, mounts)
    return {
        "folder": digest(info.st_ino, info.st_ctime_ns, os.path.relpath(wanted, there)),
        "disk": digest(exported) if exported else digest(kernel(mounts), info.st_dev),
        "isRemote": exported is not None,
    }


def fact(path: str | None) -> dict[str, Any]:
    return {
        "nodes": nodes(),
        "machine": running_machine(),
        "checkout": checkout(path) if path else None,
    }
