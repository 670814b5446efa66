"""
Starts the daemon on the host that was deployed as the leader.

If another host has become the leader since, the daemon starts as a follower, with its coordinator
flag (RINGRIFT_IS_COORDINATOR) off. If the fleet has file transfers, a new leader first takes over
the old one's data. A term is the number of one period of leadership.

Arguments: NODE NODES_FILE STATE_FOLDER INVENTORY_COPY COMMAND...
INVENTORY_COPY is the path of the daemon's inventory file, or empty if p2p-fleet does not manage it.

Example: hub-1 was replaced while it was cut off, and reboots. Its release still has the flag, but
its record names hub-2, so its daemon starts as a follower.
Rules: components/fleet/leader/README.md
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time

from forwarder import atomic
from forwarder.leader import leader_record, tenure

PREFERRED_LEADER = re.compile(r"""^(preferred_leader:)[ \t]+["']?[\w.-]+["']?""", re.MULTILINE)
LOCK_ATTEMPTS = 20


def successor(node: str, nodes_file: str, state: str) -> str | None:
    """Returns the leader that has replaced this node, if any."""
    record = leader_record.load(state)
    deployed = leader_record.assignment_in(leader_record.read_json(nodes_file))
    if record is None or deployed is None:
        return None
    # Apply the deployed list: `pulumi up` may have just made this node the leader again.
    record = leader_record.after_deployment(record, deployed, node)
    return record.leader.node if record.deposes(node) else None


def with_leader(text: str, leader: str) -> str:
    """Returns an inventory whose `preferred_leader` names this leader."""
    edited, count = PREFERRED_LEADER.subn(lambda key: f"{key[1]} {json.dumps(leader)}", text)
    if count > 0:
        return edited
    # The pattern misses flow style, JSON and aliases, so fall back to the daemon's PyYAML.
    import yaml

    return str(yaml.safe_dump({**yaml.safe_load(text), "preferred_leader": leader}))


def update_inventory(path: str, leader: str) -> None:
    """Sets `preferred_leader` in the inventory, or this daemon would lead even without its flag."""
    with open(path, encoding="utf-8", newline="") as stream:
        text = stream.read()
    corrected = with_leader(text, leader)
    if corrected == text:
        return
    try:
        with open(path + ".new", "w", encoding="utf-8", newline="") as stream:
            stream.write(corrected)
        shutil.copymode(path, path + ".new")
        atomic.publish(path + ".new", path)
    except OSError:
        with contextlib.suppress(OSError):
            os.unlink(path + ".new")
        try:
            overwrite(path, corrected.encode())
        except OSError as error:
            sys.exit(f"p2p-fleet: not starting, because {path} cannot name {leader}: {error}")


def overwrite(path: str, data: bytes) -> None:
    """
    Overwrites a file within its own blocks, which works on a full disk. It grows the file with
    blank lines first, so that a failure leaves its meaning unchanged.
    """
    with open(path, "r+b") as stream:
        stream.write(b"\n" * (len(data) - stream.seek(0, os.SEEK_END)))
        stream.flush()
        stream.seek(0)
        stream.write(data)
        stream.truncate()
    atomic.flush(path)


def log(text: str) -> None:
    """Writes a line to the log. It ignores errors, because the disk may be full."""
    with contextlib.suppress(OSError):
        os.write(2, f"p2p-fleet: {text}\n".encode())


def hold_lock(state: str, restores: bool = False) -> int:
    """Takes the lock that marks this process as the leader. It survives exec, but not fork."""
    descriptor = os.open(
        os.path.join(state, leader_record.LOCK_FILE), os.O_RDWR | os.O_CREAT, 0o644
    )
    os.set_inheritable(descriptor, True)
    # Byte 1 excludes concurrent starts. Byte 0 tells the forwarder that the process ID is written.
    fcntl.lockf(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, 1)
    if restores:
        fcntl.lockf(descriptor, fcntl.LOCK_EX, 1, tenure.RESTORE_BYTE)
    os.write(descriptor, f"{os.getpid():<16}\n".encode())
    for _ in range(LOCK_ATTEMPTS):
        try:
            fcntl.lockf(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, 0)
        except OSError:
            # Retry, because the forwarder holds the lock briefly whenever it tests it.
            time.sleep(0.1)
        else:
            return descriptor
    raise OSError("the leader's lock is taken")


def term_to_restore(node: str, nodes_file: str, state: str) -> int | None:
    """Returns this node's new term if it must restore the leader's data first, or else None."""
    deployed = leader_record.assignment_in(leader_record.read_json(nodes_file))
    if deployed is None or tenure.move_rules(state) is None:
        return None
    leader = leader_record.after_deployment(leader_record.load(state), deployed, node).leader
    return leader.term if leader.node == node and tenure.led(state) < leader.term else None


def restore(state: str, term: int) -> None:
    """Takes the lock, so that the old leader steps down, then restores the data or exits."""
    lock = hold_lock(state, restores=True)
    copier = os.path.join(os.path.dirname(state), "copier.py")
    child = subprocess.Popen([sys.executable, "-IB", copier, "restore", str(term)])
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    try:
        if child.wait() != 0:
            sys.exit(1)
    finally:
        child.terminate()
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    fcntl.lockf(lock, fcntl.LOCK_UN, 1, tenure.RESTORE_BYTE)


def main(argv: list[str]) -> None:
    node, nodes_file, state, inventory_copy, *command = argv
    term = term_to_restore(node, nodes_file, state)
    if term is not None:
        restore(state, term)
    leader = successor(node, nodes_file, state)
    if term is not None and leader is not None:
        sys.exit(f"p2p-fleet: {leader} has become the leader during the restore")
    try:
        if leader is None:
            if term is None:
                hold_lock(state)
        else:
            log(f"{leader} leads now; starting as a follower")
            os.environ["RINGRIFT_IS_COORDINATOR"] = "false"
            if inventory_copy:
                update_inventory(inventory_copy, leader)
    except Exception as error:
        log(f"{type(error).__name__}: {error}")
    os.execv(command[0], command)
