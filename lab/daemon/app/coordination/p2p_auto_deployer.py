"""The rounds of the leader's deployer. The first one begins at once."""

from __future__ import annotations

import asyncio
from pathlib import Path

from scripts.p2p import knobs
from scripts.p2p.deployer import LOG, OUT, deploy
from scripts.p2p.hosts_file import read_hosts_file


class P2PAutoDeployer:
    """Skips hosts without `ssh_host`, and reads the hosts only once."""

    def __init__(self, hosts_file: Path) -> None:
        self._hosts = {
            node_id: host
            for node_id, host in read_hosts_file(hosts_file).hosts.items()
            if host.get("ssh_host") and host.get("status") not in OUT
        }

    async def check_and_deploy(self) -> None:
        """Makes one round."""
        LOG.info("Checking %d nodes for P2P health", len(self._hosts))
        try:
            await asyncio.gather(*(deploy(*item) for item in self._hosts.items()))
        except OSError as error:
            LOG.warning("deployer: %s", error)
        LOG.info("P2P COVERAGE: the round has ended")

    async def run_daemon(self) -> None:
        """Runs until it is cancelled."""
        while True:
            await self.check_and_deploy()
            await asyncio.sleep(knobs.seconds("DEPLOY_SECONDS"))
