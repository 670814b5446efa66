"""Finds out whether the SSH session that runs the agent has come over the tailnet."""

from __future__ import annotations

import ipaddress
import os

from agent.jobs.running_jobs import ancestors_of
from agent.journal import Failed
from agent.macos import IS_MAC
from agent.tailnet import tailnet
from agent.takeover.old_processes import environment_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import TypedDict

    class Session(TypedDict):
        # The client's tailnet address, or None if the session does not use the tailnet.
        tailnetPeer: str | None
        port: int


TAILNET_RANGES = ("100.64.0.0/10", "fd7a:115c:a1e0::/48")


def connection_words() -> list[str]:
    """Returns the fields of SSH_CONNECTION. sudo drops it, so parent processes are read too."""
    for pid in (os.getpid(), *ancestors_of(os.getpid())):
        words = environment_of(pid).get("SSH_CONNECTION", "").split()
        if words:
            return words
    return []


def tailnet_peer(client: str, port: str) -> str | None:
    """
    Returns the client's tailnet address, or None. The source address alone is ambiguous, so ask
    tailscaled: both Tailscale and cloud gateways connect from loopback or from 100.64.0.0/10.
    """
    address = ipaddress.ip_address(client)
    is_in_range = any(address in ipaddress.ip_network(one) for one in TAILNET_RANGES)
    if IS_MAC:
        return client if is_in_range else None
    if not (is_in_range or client == "127.0.0.1"):
        return None
    try:
        found = tailnet.ask("whois", "--json", client if is_in_range else f"{client}:{port}")
    except Failed as error:
        if "peer not found" in str(error) or "no match" in str(error):
            return None
        raise
    return str(found["Node"]["Addresses"][0]).partition("/")[0]


def fact() -> Session | None:
    """Returns None if the session's origin cannot be found out."""
    try:
        client, client_port, _, port = connection_words()
        return {"tailnetPeer": tailnet_peer(client, client_port), "port": int(port)}
    except (Failed, LookupError, OSError, ValueError):
        return None
