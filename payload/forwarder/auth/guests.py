"""
Recognises guests: nodes outside the inventory that got a certificate from a voter when they booted.

The `guests` section of the list of nodes holds the rules: the trusted issuers, the current
generation (a counter that is raised to revoke all guests), and the retired node numbers.
"""

from __future__ import annotations

import hashlib
import re
from typing import Any, Container, Mapping, NamedTuple

LARGEST_NUMBER = (1 << 22) - 2
# A certificate's common name has at most 64 characters.
NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,63}")


class Guest(NamedTuple):
    name: str
    number: int


def number_of(name: str) -> int:
    """Derives a node's number from its name, as hosts/plan/number.ts does."""
    return int.from_bytes(hashlib.sha256(name.encode()).digest()[:4], "big") % LARGEST_NUMBER + 1


def dns_name(guest: Guest, generation: int) -> str:
    return f"g{guest.number}.gen{generation}.guest.p2p.internal"


def guest_of(
    peer: Mapping[str, Any] | None, rules: Any, names: Container[str], numbers: Container[int]
) -> Guest | None:
    """
    Returns the guest that a certificate identifies, or None if it is not admitted. `peer` is
    `getpeercert()` of a verified chain. Only the root CA signs issuers, so their names are trusted.
    """
    if not peer or not isinstance(rules, dict):
        return None
    issuer, name = _common_name(peer.get("issuer")), _common_name(peer.get("subject"))
    if issuer not in _listed(rules, "issuers") or not NAME.fullmatch(name):
        return None
    guest = Guest(name, number_of(name))
    generation = rules.get("generation")
    if not isinstance(generation, int):
        return None
    if tuple(peer.get("subjectAltName", ())) != (("DNS", dns_name(guest, generation)),):
        return None
    return None if why_excluded(guest, rules, names, numbers) else guest


def why_excluded(
    guest: Guest, rules: Mapping[str, Any], names: Container[str], numbers: Container[int]
) -> str | None:
    """Returns why a guest may not join members with these names and numbers; None if it may."""
    if guest.name in names:
        return f"{guest.name} is in the inventory"
    if guest.number in _listed(rules, "retired"):
        return f"{guest.name} was retired"
    if guest.number in numbers:
        return f"{guest.name} has a member's number: add it to the inventory with a p2p_number"
    return None


def _listed(rules: Mapping[str, Any], key: str) -> list[Any]:
    value = rules.get(key)
    return value if isinstance(value, list) else []


def _common_name(name: Any) -> str:
    """Returns the common name of a subject or issuer, or "" unless it has exactly one."""
    found = [value for part in name or () for key, value in part if key == "commonName"]
    return str(found[0]) if len(found) == 1 else ""
