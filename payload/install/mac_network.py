"""Checks that the path forwarder of a Mac can get its addresses and ports."""

from __future__ import annotations

import json
import socket
from typing import Iterator

from node_folder import NodeFolder

from agent.network import ports
from agent.release import health
from agent.services.service_launchd import Launchd
from agent.system import shell

# This address is just below those of the nodes.
SPARE_ADDRESS = "127.63.255.254"


def has_address(address: str) -> bool:
    with socket.socket() as link:
        try:
            link.bind((address, 0))
        except OSError:
            return False
    return True


def alias_problems() -> Iterator[str]:
    """Adds an address as loopback.sh does, and removes it again."""
    if has_address(SPARE_ADDRESS):
        return
    try:
        output = shell.run(["ifconfig", "lo0", "alias", SPARE_ADDRESS, "255.255.255.255"])[1]
        is_added = has_address(SPARE_ADDRESS)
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
