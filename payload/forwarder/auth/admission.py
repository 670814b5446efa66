"""Identifies a certificate's holder, without I/O. The list of nodes decides, never the peer."""

from __future__ import annotations

import hashlib
import ssl
from typing import Any, NamedTuple

from forwarder.auth.guests import guest_of
from forwarder.config.identity_settings import GUEST, VOTER, WORKER


class Certificate(NamedTuple):
    """Holds a certificate whose chain and key a handshake has verified."""

    fingerprint: str
    # The fields are as `getpeercert()` returns them.
    fields: dict[str, Any]


class Member(NamedTuple):
    name: str
    number: int
    role: str


def certificate_of(tls: ssl.SSLObject) -> Certificate:
    der = tls.getpeercert(True) or b""
    return Certificate(hashlib.sha256(der).hexdigest(), dict(tls.getpeercert() or {}))


def admit(certificate: Certificate, settings: Any) -> Member | None:
    """Returns a certificate's holder, or None if it is neither listed nor a valid guest's."""
    node = settings.by_fingerprint.get(certificate.fingerprint)
    if node is not None:
        return Member(node.name, node.number, node.listing.role)
    guest = guest_of(certificate.fields, settings.guests, settings.nodes)
    return None if guest is None else Member(guest.name, guest.number, GUEST)


def allows_signatures(name: str, settings: Any) -> bool:
    """Tells whether the fleet's secret may still stand in for this node's certificate."""
    if settings.identity is None:
        return True
    node = settings.nodes.get(name)
    return not settings.tls_only and not (node and node.listing.tls_only)


def role_by_name(name: str, settings: Any) -> str:
    """
    Returns the role of a node that is known by name only. Without identities nobody is limited.
    """
    if settings.identity is None:
        return VOTER
    node = settings.nodes.get(name)
    if node is None:
        # It is a machine that started itself with the fleet's secret, or a host newer than this
        # list.
        return WORKER if settings.by_fingerprint else VOTER
    return str(node.listing.role or VOTER)
