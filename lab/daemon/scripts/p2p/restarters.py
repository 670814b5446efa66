"""The loops that log in to missing nodes to restart their daemons."""

from __future__ import annotations

import asyncio
import logging
from typing import Any

from scripts.p2p import environment, knobs
from scripts.p2p.deployer import replacement, ssh_command
from scripts.p2p.hosts_file import DEFAULT_PATH, HostsFile, read_hosts_file
from scripts.p2p.libraries import is_installed
from scripts.p2p.managers.recovery_manager import RecoveryManager
from scripts.p2p.members import Members
from scripts.p2p.processes import run_command
from scripts.p2p.settings import Settings

LOG = logging.getLogger("p2p")
LOGIN_SECONDS = 60.0


def missing_nodes(hosts: HostsFile, members: Members) -> dict[str, dict[str, Any]]:
    """Returns the enabled hosts that are not alive. A node without any peer misses nobody."""
    alive = {peer.node_id for peer in members.alive()}
    return {
        name: host
        for name, host in hosts.hosts.items()
        if alive and name not in alive | {members.own.node_id} and host.get("p2p_enabled", True)
    }


async def restart(loop: str, node_id: str, host: dict[str, Any], address: str) -> None:
    """Replaces a node's daemon over SSH, and logs the attempt."""
    LOG.warning("[%s] logging in to %s at %s to restart its daemon", loop, node_id, address)
    script = replacement(node_id, str(host.get("ringrift_path") or DEFAULT_PATH))
    login = {"ssh_user": "root", **host, "ssh_host": address}
    error = await run_command(ssh_command(login, script), LOGIN_SECONDS)
    if error:
        LOG.warning("[%s] could not restart %s: %s", loop, node_id, error)


async def run_recovery(settings: Settings, members: Members) -> None:
    """Runs on the leader if paramiko is installed. Uses `tailscale_ip`, else `ssh_host`."""
    is_enabled = environment.is_true_by_default("RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED")
    while True:
        await asyncio.sleep(environment.number("RINGRIFT_REMOTE_P2P_RECOVERY_INTERVAL", 60))
        if not (is_enabled and members.is_leader() and is_installed("paramiko")):
            continue
        hosts = read_hosts_file(settings.hosts_file)
        for name, host in missing_nodes(hosts, members).items():
            address = hosts.address_of(name)
            if address and host.get("status") in ("ready", "active"):
                await restart("RemoteP2PRecovery", name, host, address)


async def run_healing(settings: Settings, members: Members) -> None:
    """Runs on the node with the coordinator flag. Uses `tailscale_ip` only."""
    is_enabled = environment.is_true_by_default("RINGRIFT_CLUSTER_HEALING_ENABLED")
    while True:
        await asyncio.sleep(environment.number("RINGRIFT_CLUSTER_HEALING_INTERVAL", 300))
        if not (is_enabled and settings.is_coordinator):
            continue
        for name, host in missing_nodes(read_hosts_file(settings.hosts_file), members).items():
            address = host.get("tailscale_ip")
            if address and host.get("status") not in ("stopped", "terminated", "disabled"):
                await restart("ClusterHealing", name, host, str(address))


async def run_unit_restarts(members: Members) -> None:
    """Runs on the leader, and has no switch. Restarts the old unit at a silent peer's address."""
    while True:
        await asyncio.sleep(knobs.seconds("UNIT_RESTART_SECONDS"))
        await RecoveryManager(members, LOGIN_SECONDS).check_node_recovery()
