"""
Decides which node a peer is, and which role it has: voter (full rights), worker or guest.

`settings` (config/settings.py) has this host's list of nodes, in which each node's `listing` gives
its role and certificate fingerprints. A guest is not in the list, and has a certificate that a
voter has issued (guests.py).
"""

from __future__ import annotations

import hashlib
import ssl
from typing import Any, NamedTuple

from forwarder.auth.guests import guest_of
from forwarder.config.identity_settings import GUEST


class Certificate(NamedTuple):
    """Holds a certificate whose chain and key a handshake has verified."""

    fingerprint: str
    fields: dict[str, Any]  # The format is that of `getpeercert()`.


class Member(NamedTuple):
    name: str
    number: int
    role: str


def certificate_of(tls: ssl.SSLObject) -> Certificate:
    der = tls.getpeercert(True) or b""
    return Certificate(hashlib.sha256(der).hexdigest(), dict(tls.getpeercert() or {}))


def admit(certificate: Certificate, settings: Any) -> Member | None:
    """Returns the listed node or valid guest that owns a certificate, or None to refuse it."""
    node = settings.by_fingerprint.get(certificate.fingerprint)
    if node is not None:
        return Member(node.name, node.number, node.listing.role)
    guest = guest_of(certificate.fields, settings.guests, settings.nodes, settings.by_number)
    return None if guest is None else Member(guest.name, guest.number, GUEST)
