"""The leader's restarts of the old unit, which have no switch."""

from __future__ import annotations

import logging

from scripts.p2p.members import Members
from scripts.p2p.processes import run_command

LOG = logging.getLogger("p2p")


class RecoveryManager:
    """Logs in at a peer's own address, so it needs no entry in the hosts file."""

    def __init__(self, members: Members, login_seconds: float) -> None:
        self._members, self._login_seconds = members, login_seconds

    async def check_node_recovery(self) -> None:
        """Restarts the unit on every silent peer, if this node leads."""
        members = self._members
        for peer in list(members.peers.values()) if members.is_leader() else []:
            if not members.is_alive(peer):
                command = ["ssh", peer.host, "sudo systemctl restart ringrift-p2p"]
                error = await run_command(command, self._login_seconds)
                LOG.info("restart of the unit on %s: %s", peer.node_id, error or "done")
