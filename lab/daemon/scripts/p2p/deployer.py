"""The leader's deployer: it replaces every daemon that reports itself unhealthy."""

import asyncio
import logging
import os
import shlex
from pathlib import Path
from typing import Any

from scripts.p2p.members import Members

LOG = logging.getLogger("p2p")
PORT = 8770
OUT = ("retired", "offline", "terminated", "archived")


def ssh_command(host: dict[str, Any], text: str) -> list[str]:
    """Returns the login for a host of the hosts file, with a command for it."""
    key = os.path.expanduser(host.get("ssh_key") or "~/.ssh/id_cluster")
    options = ["StrictHostKeyChecking=no", "ConnectTimeout=20", "BatchMode=yes"]
    given = [part for option in options for part in ("-o", option)]
    target = f"{host.get('ssh_user') or 'ubuntu'}@{host['ssh_host']}"
    port = str(host.get("ssh_port") or 22)
    return ["ssh", *given, "-p", port, "-i", key, target, "--", text]


def replacement(node_id: str, folder: str) -> str:
    """Returns the shell text that kills the process on the port and starts a daemon without our settings."""
    # A tilde is the remote shell's to expand.
    place = folder if folder.startswith("~") else shlex.quote(folder)
    return (
        f"cd {place} || exit 1; fuser -k {PORT}/tcp; sleep 2; mkdir -p logs; PYTHONPATH=$PWD "
        f"nohup python scripts/p2p_orchestrator.py --node-id {shlex.quote(node_id)} > logs/p2p.log 2>&1 &"
    )


async def _run(command: list[str]) -> str:
    process = await asyncio.create_subprocess_exec(
        *command,
        stdin=asyncio.subprocess.DEVNULL,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.DEVNULL,
    )
    output, _ = await process.communicate()
    return output.decode("utf-8", "replace")


async def deploy(node_id: str, host: dict[str, Any]) -> None:
    """Checks one host over SSH, and replaces its daemon unless it reports itself healthy."""
    look = f"curl -s --connect-timeout 5 localhost:{PORT}/health"
    if '"healthy": true' in await _run(ssh_command(host, look)):
        return
    LOG.info("Deploying P2P to %s", node_id)
    folder = str(host.get("ringrift_path") or "~/ringrift/ai-service")
    await _run(ssh_command(host, replacement(node_id, folder)))


async def run_deployer(hosts_file: Path, members: Members) -> None:
    """Starts the deployer whenever this node begins to lead, and stops it when it steps down."""
    from app.coordination.p2p_auto_deployer import P2PAutoDeployer

    deployer, rounds = P2PAutoDeployer(hosts_file), None
    while True:
        if members.is_leader() and rounds is None:
            rounds = asyncio.create_task(deployer.run_daemon())
        elif not members.is_leader() and rounds is not None:
            rounds.cancel()
            rounds = None
        await asyncio.sleep(1)
