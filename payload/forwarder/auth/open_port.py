"""
Identifies callers that get through the firewall only because this relay's port is open to all.

While the port is open, open-port.json lists the networks that are allowed anyway. The file is kept
with the firewall's rules, not our settings, so it stays correct if those rules are rolled back.
"""

from __future__ import annotations

import ipaddress
import json
import os

from forwarder.config.watch import stamp


class OpenPort:
    def __init__(self, settings_file: str | None) -> None:
        base = os.path.dirname(os.path.dirname(settings_file or ""))
        self._path = os.path.join(base, "firewall", "open-port.json")
        self._stamp: object = None
        self._listed: set[ipaddress.IPv4Network | ipaddress.IPv6Network] = set()
        self._prefixes: set[tuple[int, int]] = set()  # Each is an IP version and a length.

    def is_unlisted(self, address: str) -> bool:
        """Tells whether the port is open, and the firewall would otherwise drop this address."""
        if not os.path.exists(self._path):
            return False
        self._read()
        source = ipaddress.ip_address(address.partition("%")[0])
        lengths = (length for version, length in self._prefixes if version == source.version)
        around = (ipaddress.ip_network(f"{source}/{length}", False) for length in lengths)
        return self._listed.isdisjoint(around)

    def _read(self) -> None:
        current = stamp(self._path)
        if current == self._stamp:
            return
        try:
            with open(self._path, encoding="utf-8") as stream:
                self._listed = {ipaddress.ip_network(one, False) for one in json.load(stream)}
            self._prefixes = {(one.version, one.prefixlen) for one in self._listed}
            self._stamp = current
        except (OSError, ValueError, TypeError):
            # Treat every address as unlisted. Nodes still get in with their certificates.
            self._listed = set()


def caller_of(address: str) -> str:
    """Returns the part of an address that one caller controls, which for IPv6 is a whole /64."""
    if ":" not in address:
        return address
    return str(ipaddress.ip_network(address.partition("%")[0] + "/64", False))
