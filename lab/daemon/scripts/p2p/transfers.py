"""The rsync calls that training and evaluation depend on, with the real daemon's arguments."""

from __future__ import annotations

import logging
import os
from pathlib import Path

from scripts.p2p.hosts_file import DEFAULT_PATH, HostsFile
from scripts.p2p.processes import run_command

LOG = logging.getLogger("p2p")
# The real daemon treats a smaller file as a failed transfer.
MIN_BYTES = 1024


def is_usable(file: Path) -> bool:
    """Returns whether a model or training file exists and is large enough."""
    return file.is_file() and file.stat().st_size > MIN_BYTES


async def _fetch(command: list[str], target: Path, timeout: float) -> str | None:
    error = await run_command([*command, str(target)], timeout)
    return error or (None if is_usable(target) else f"{target} is missing or too small")


async def fetch_model(hosts: HostsFile, node_id: str, model_path: str) -> None:
    """Copies a model from a worker into the working folder. A failure is only logged."""
    address = hosts.address_of(node_id)
    if not address:
        LOG.warning("[ModelFetch] failed: the hosts file has no address for %s", node_id)
        return
    host = hosts.hosts[node_id]
    key = os.path.expanduser(host.get("ssh_key") or "~/.ssh/id_cluster")
    port = host.get("ssh_port") or 22
    ssh = f"ssh -p {port} -i {key} -o StrictHostKeyChecking=no -o ConnectTimeout=30"
    folder = host.get("ringrift_path") or DEFAULT_PATH
    source = f"{host.get('ssh_user') or 'root'}@{address}:{folder}/{model_path}"
    target = Path(model_path)
    target.parent.mkdir(parents=True, exist_ok=True)
    error = await _fetch(["rsync", "-az", "--timeout=120", "-e", ssh, source], target, 180)
    if error:
        LOG.error("[ModelFetch] failed: %s from %s: %s", model_path, node_id, error)
    else:
        LOG.info("[ModelFetch] fetched %s from %s", model_path, node_id)


async def fetch_from_leader(hosts: HostsFile, path: str, target: Path) -> str | None:
    """Copies a file of the checkout of `preferred_leader`. Returns why it failed, or None.

    Like the real daemon, it passes neither port nor key, and does not create the target's folder.
    """
    address = hosts.address_of(hosts.preferred_leader)
    if not address:
        return "the hosts file has no preferred_leader with an address"
    host = hosts.hosts[hosts.preferred_leader]
    folder = host.get("ringrift_path", DEFAULT_PATH)
    source = f"{host.get('ssh_user', 'ubuntu')}@{address}:{folder}/{path}"
    return await _fetch(["rsync", "-az", "--timeout=60", source], target, 120)
