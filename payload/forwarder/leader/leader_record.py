"""
Stores who this host believes is the leader. The forwarder writes it, and leader_start.py reads it.

`pulumi up` assigns a leader in the list of nodes, with a term number that rises with each change.
The assignment is confirmed once that host's daemon runs as the coordinator. Only a confirmed leader
deposes another, so a change of leader that stops halfway leaves the old one in place.

Example: hub-1 leads in term 1. A voter names hub-2 in term 2, unconfirmed, and nothing changes.
Once a voter reports that term as confirmed, the record deposes hub-1.
Rules: components/fleet/leader/README.md
"""

from __future__ import annotations

import contextlib
import json
import os
from typing import NamedTuple

RECORD_FILE = "leader.json"
# This file holds the daemon's process ID, and is locked while the daemon runs as the coordinator.
LOCK_FILE = "leader.lock"
# The record is kept in this folder while it cannot be written to the disk.
MEMORY_FOLDER = "/dev/shm"
MAX_TERM = 1 << 53
MAX_NAME = 128


class Assignment(NamedTuple):
    node: str
    term: int


class Record(NamedTuple):
    leader: Assignment
    confirmed: bool
    deployed: Assignment  # The host's own list of nodes had this assignment; `leader` may be newer.
    # This is set while `leader` comes only from a poll of the workers (worker_poll.py). It holds
    # the earlier assignment, so that a voter's answer can undo a wrong result of that poll.
    before_poll: Assignment | None = None
    # While `leader` is unconfirmed, this is the last leader that was confirmed, if one is known.
    predecessor: Assignment | None = None

    @property
    def acting(self) -> Assignment | None:
        """Returns the leader that does the work. During a move, that is still the old one."""
        return self.leader if self.confirmed else self.predecessor

    def confirm(self) -> Record:
        return self._replace(confirmed=True, predecessor=None)

    def without_poll_result(self) -> Record:
        """Returns what the host knows from its list of nodes and from voters."""
        return Record(self.before_poll, False, self.deployed) if self.before_poll else self

    def deposes(self, node: str) -> bool:
        return self.confirmed and self.leader.node != node


def parse_assignment(value: object) -> Assignment | None:
    """Parses an object with a node and a term. Returns None for anything else."""
    if not isinstance(value, dict):
        return None
    node, term = value.get("node"), value.get("term")
    if not isinstance(node, str) or not 0 < len(node) <= MAX_NAME:
        return None
    if not isinstance(term, int) or isinstance(term, bool) or not 0 < term < MAX_TERM:
        return None
    return Assignment(node, term)


def assignment_in(document: object) -> Assignment | None:
    """Returns the assignment in a list of nodes, a ping response or a stored record."""
    return parse_assignment(document.get("leader")) if isinstance(document, dict) else None


def after_deployment(record: Record | None, deployed: Assignment, own_name: str) -> Record:
    """Returns the record, updated for the assignment in the host's deployed list of nodes."""
    if record is None:
        return Record(deployed, False, deployed)
    if record.deployed == deployed:
        return record
    if record.before_poll:
        updated = after_deployment(record.without_poll_result(), deployed, own_name)
        return updated if deployed.node == own_name else with_poll_result(updated, record.leader)
    known = record.leader
    if known.node == deployed.node:
        leader = known._replace(term=max(known.term, deployed.term))
        return record._replace(leader=leader, deployed=deployed)
    # A deposed leader stays deposed unless it is itself chosen again. Its release may still have
    # the flag, so an unconfirmed record would let it start as a second leader.
    if record.deposes(own_name) and record.deployed.node == own_name != deployed.node:
        return record._replace(deployed=deployed)
    # Always raise the term: a Pulumi stack with new or restored state may assign too low a one.
    leader = deployed._replace(term=max(deployed.term, known.term + 1))
    return Record(leader, False, deployed, predecessor=record.acting)


def after_hearing(record: Record, heard: Assignment, confirmed: bool, own_name: str) -> Record:
    """Returns the record, updated for an assignment that a voter has reported."""
    if record.before_poll:
        updated = after_hearing(record.without_poll_result(), heard, confirmed, own_name)
        is_settled = updated.deposes(own_name) or heard.node == own_name
        return updated if is_settled else with_poll_result(updated, record.leader)
    known = record.leader
    # A disk from another fleet or an earlier stack can have a higher term than any voter's, and
    # would then never see its leader confirmed. So a lower term counts if it names the leader in
    # this host's list of nodes, and is not older than that list.
    is_listed = own_name != heard.node == known.node == record.deployed.node
    if heard == known or (is_listed and record.deployed.term <= heard.term < known.term):
        return record.confirm() if confirmed else record
    # Ignore an unconfirmed new leader: its move may stop halfway, and then nobody would lead.
    is_credible = confirmed or heard.node in (known.node, own_name)
    if heard.term <= known.term or not is_credible:
        return record
    if confirmed or (record.confirmed and heard.node == known.node):
        return Record(heard, True, record.deployed)
    return Record(heard, False, record.deployed, predecessor=record.acting)


def with_predecessor(record: Record, other: Assignment | None) -> Record:
    """Returns the record with another predecessor, if that one has led later."""
    known = record.predecessor
    if other is None or record.confirmed:
        return record
    is_later = known is None or (known.term < other.term and known.node != other.node)
    return record._replace(predecessor=other) if is_later else record


def with_poll_result(record: Record, successor: Assignment) -> Record:
    """Returns the record of a leader that steps down on the workers' word alone."""
    return Record(successor, True, record.deployed, before_poll=record.leader)


def read_json(path: str) -> object:
    """Reads a JSON file. Returns None if the file is missing or damaged."""
    try:
        with open(path, encoding="utf-8") as stream:
            return json.load(stream)
    except (OSError, ValueError):
        return None


def memory_path(state: str) -> str:
    """Returns the record's fallback path. It changes whenever the record on disk does."""
    name = "none"
    with contextlib.suppress(OSError):
        folder = os.stat(state)
        name = f"{folder.st_dev}-{folder.st_ino}"
        name += f"-{os.stat(os.path.join(state, RECORD_FILE)).st_mtime_ns}"
    return os.path.join(MEMORY_FOLDER, f"ringrift-p2p-leader-{name}.json")


def read_from_memory(state: str) -> object:
    """
    Reads the fallback record. Every user can write to its folder, so the file must belong to root
    or to the owner of `state`.
    """
    path = memory_path(state)
    try:
        is_ours = os.lstat(path).st_uid in (0, os.stat(state).st_uid)
    except OSError:
        return None
    return read_json(path) if is_ours else None


def load(state: str) -> Record | None:
    stored = read_from_memory(state) or read_json(os.path.join(state, RECORD_FILE))
    if not isinstance(stored, dict):
        return None
    leader, deployed = assignment_in(stored), parse_assignment(stored.get("deployed"))
    if leader is None or deployed is None:
        return None
    before_poll = parse_assignment(stored.get("beforeHearsay"))
    predecessor = parse_assignment(stored.get("predecessor"))
    return Record(leader, stored.get("confirmed") is True, deployed, before_poll, predecessor)


def encode(record: Record) -> bytes:
    stored = {
        "leader": record.leader._asdict(),
        "confirmed": record.confirmed,
        "deployed": record.deployed._asdict(),
    }
    if record.before_poll:
        stored["beforeHearsay"] = record.before_poll._asdict()
    if record.predecessor:
        stored["predecessor"] = record.predecessor._asdict()
    return json.dumps(stored).encode() + b"\n"
