"""Checks that the forwarder (the proxy to other nodes) can bind its addresses on a Mac."""

from __future__ import annotations

import json
import socket
from typing import Iterator

from node_folder import NodeFolder

from agent.daemon import health
from agent.network import ports
from agent.services.service_launchd import Launchd
from agent.system import shell

SPARE_ADDRESS = "127.63.255.254"  # It is just below the nodes' loopback range, 127.64.0.0/10.


def can_bind(address: str) -> bool:
    with socket.socket() as sock:
        try:
            sock.bind((address, 0))
        except OSError:
            return False
    return True


def alias_problems() -> Iterator[str]:
    """Tests that an alias can be added to the loopback interface, and removes it again."""
    if can_bind(SPARE_ADDRESS):
        return
    try:
        output = shell.run(["ifconfig", "lo0", "alias", SPARE_ADDRESS, "255.255.255.255"])[1]
        is_added = can_bind(SPARE_ADDRESS)
    finally:
        shell.run(["ifconfig", "lo0", "-alias", SPARE_ADDRESS])
    if not is_added:
        reason = shell.last_words(output) or "it names no error"
        yield f"ifconfig cannot add an alias to lo0 ({reason}), so the daemon would reach no peer"


def problems(folder: NodeFolder) -> Iterator[str]:
    argv = {one["name"]: one["argv"] for one in folder.prepare["services"]}.get("forwarder")
    if not argv:
        return
    yield from alias_problems()
    settings = json.loads(folder.read("files" + argv[argv.index("--settings") + 1]))
    for port in (settings["adminPort"], settings["inboundPort"]):
        for pid in health.foreign_holders(Launchd("ringrift-p2p-forwarder"), port)[:1]:
            yield f"the forwarder's port {port} is held by {ports.name_of(pid)}; stop that program"
