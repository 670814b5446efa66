"""The training loop's own use of the deployer, which has no switch either."""

from __future__ import annotations

import asyncio
from pathlib import Path

from app.coordination.p2p_auto_deployer import P2PAutoDeployer
from scripts.p2p import knobs


class UnifiedNodeHealthDaemon:
    """Begins at the loop's start, whether or not this host leads."""

    def __init__(self, hosts_file: Path) -> None:
        self._deployer = P2PAutoDeployer(hosts_file)

    async def run(self) -> None:
        """Runs until the loop is killed."""
        while True:
            await self._run_p2p_deploy()
            await asyncio.sleep(knobs.seconds("DEPLOY_SECONDS"))

    async def _run_p2p_deploy(self) -> None:
        await self._deployer.check_and_deploy()
