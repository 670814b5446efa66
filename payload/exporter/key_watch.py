"""Reports when tailnet node keys expire: this host's, and those of nodes without an exporter."""

from __future__ import annotations

import calendar
import json
import os
import time
from typing import TypedDict

from agent.journal import Failed
from agent.tailnet import tailnet

OWN_KEY_LABELS = {"secret": "the host's key for the tailnet"}


class Device(TypedDict, total=False):
    """A device in the output of `tailscale status --json`."""

    DNSName: str
    TailscaleIPs: list[str] | None
    KeyExpiry: str | None


def expiry_of(device: Device) -> int | None:
    """Returns seconds since 1970, or None if the key never expires (Go may write year 1)."""
    text = device.get("KeyExpiry")
    expiry = calendar.timegm(time.strptime(text[:19], "%Y-%m-%dT%H:%M:%S")) if text else 0
    return expiry if expiry > 0 else None


def by_name(peers: list[Device]) -> dict[str, Device]:
    """Indexes the peers by their addresses, and by their short and full MagicDNS names."""
    found: dict[str, Device] = {}
    for peer in peers:
        labels = peer.get("DNSName", "").split(".")
        names = [".".join(labels[:end]) for end in range(1, len(labels))]
        for name in [*(peer.get("TailscaleIPs") or []), *names]:
            found.setdefault(name, peer)
    return found


def find(peers: dict[str, Device], names: list[str]) -> Device:
    """Returns the peer with the first of these addresses or MagicDNS names that any peer has."""
    return next((peers[name] for name in map(str.lower, names) if name in peers), {})


def look() -> list[tuple[str, dict[str, str], int]]:
    """Returns the expiry times as metric samples, read from the host's tailscaled."""
    if not tailnet.cli():
        return []
    members: dict[str, list[str]] = json.loads(os.environ.get("MEMBER_DEVICES", "{}"))
    try:
        status = tailnet.ask("status", "--json", "--peers=" + ("true" if members else "false"))
    except Failed:
        return []
    peers = by_name(list((status.get("Peer") or {}).values()))
    own: Device = status.get("Self") or Device()
    keys = [("p2p_secret_expiry_timestamp_seconds", OWN_KEY_LABELS, expiry_of(own))]
    for member, names in members.items():
        expiry = expiry_of(find(peers, names))
        keys.append(("p2p_member_key_expiry_timestamp_seconds", {"member": member}, expiry))
    return [(metric, labels, expiry) for metric, labels, expiry in keys if expiry]
