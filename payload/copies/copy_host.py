"""Gives the copier its host's settings and state. Nothing is cached, so changes apply at once."""

from __future__ import annotations

import contextlib
import ipaddress
import json
import os
from typing import Any

from forwarder.leader import leader_record
from forwarder.transfers import data_marks
from forwarder.transfers.rsync_command import Access, read_access

FIRST_ADDRESS = ipaddress.IPv4Address("127.64.0.0")
DISK_VARIABLE, DEFAULT_DISK_PERCENT = "RINGRIFT_P2P_DISK_WARNING_THRESHOLD", 70


def log(line: str) -> None:
    """Writes a line to the copier's log. It ignores errors, so that a full disk stops no copy."""
    with contextlib.suppress(OSError):
        os.write(2, os.fsencode(line + "\n"))


class Host:
    """Reads settings and state from `folder`, which the copier shares with the forwarder proxy."""

    def __init__(self, folder: str) -> None:
        self.folder = folder
        self.forwarder_state = os.path.join(folder, "state")
        self.state = os.path.join(self.forwarder_state, "copies")
        self.name: str = self.read("settings.json")["node"]

    def read(self, name: str) -> Any:
        with open(os.path.join(self.folder, name), encoding="utf-8") as stream:
            return json.load(stream)

    def save(self, name: str, value: object) -> None:
        data_marks.write(os.path.join(self.state, name), value)

    def access(self) -> Access:
        return read_access(self.folder)

    def marks(self) -> data_marks.Marks:
        return data_marks.Marks(self.forwarder_state, self.access().service, self.name)

    def peers(self) -> dict[str, tuple[str, int]]:
        """Returns the loopback address and the port of every other node."""
        return {
            name: (str(FIRST_ADDRESS + node["number"]), node["port"])
            for name, node in self.read("nodes.json")["nodes"].items()
            if name != self.name
        }

    def leader(self) -> leader_record.Record | None:
        """Returns the forwarder's record of the current leader, which peers also keep updated."""
        return leader_record.load(self.forwarder_state)

    def acting_leader(self) -> leader_record.Assignment | None:
        record = self.leader()
        return record.acting if record else None

    def disk_percent(self) -> int:
        """Returns the disk usage, in percent, at which the daemon stops giving this node jobs."""
        values = []
        with contextlib.suppress(OSError, ValueError, KeyError):
            release = self.read(self.read("settings.json")["releaseFile"])
            values.append(release["launch"]["environment"][DISK_VARIABLE])
        with contextlib.suppress(OSError, ValueError):
            with open(self.access().service + "/.env.local", encoding="utf-8") as stream:
                lines = [line.partition("=") for line in stream]
            values += [value for name, _, value in lines if name.strip() == DISK_VARIABLE]
        try:
            return int(values[0].strip().strip("\"'"))
        except (IndexError, ValueError):
            return DEFAULT_DISK_PERCENT
