"""
Decides whether a machine outside the inventory may join as a guest. It needs a valid start key (the
credential in its boot script) and an unused name, and must be within the hourly limit of joins.
"""

from __future__ import annotations

import hashlib
import hmac
import re
import time
from typing import Any, Mapping, NamedTuple

from forwarder.auth import guests

# A key is PROVIDER-GENERATION-EXPIRY:HMAC (components/features/rentals/startKey.ts). Raising the
# fleet's generation revokes all earlier keys.
START_KEY = re.compile(r"(([a-z]{1,16})-([0-9]{1,6})-([0-9]{8})):([0-9a-f]{64})")
NO_EXPIRY = "99991231"
HOUR = 3600.0
RENEW = "get a new one with: fleet outputs --format onstart-env (user data: --format onstart)"


class JoinRefusedError(Exception):
    """Refuses a join with an HTTP status, and a message for the joining machine's log."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


class Policy(NamedTuple):
    """
    Holds the join.json that `pulumi up` writes to a voter
    (components/features/rentals/joinPart.ts).
    """

    generation: int
    keys_expire: bool
    joins_per_hour: int
    inventory: list[str]  # All host names are listed, even of hosts that are not deployed.
    clients: dict[str, str]  # The source code of each join client is keyed by its SHA-256.
    secret_file: str
    identity_file: str
    issuer_file: str


def policy_of(data: Mapping[str, Any]) -> Policy:
    return Policy(
        generation=data["generation"],
        keys_expire=data["keysExpire"],
        joins_per_hour=data["joinsPerHour"],
        inventory=data["inventory"],
        clients=data["clients"],
        secret_file=data["secretFile"],
        identity_file=data["identityFile"],
        issuer_file=data["issuerFile"],
    )


def check_key(key: str, secret: bytes, policy: Policy, now: float) -> str:
    """Validates a start key at the Unix time `now`, and returns the provider that it is for."""
    match = START_KEY.fullmatch(key)
    if not match:
        raise JoinRefusedError(401, f"P2P_START_KEY is not a start key; {RENEW}")
    name, provider, generation, last_day, signature = match.groups()
    expected = hmac.new(secret, f"p2p start key\n{name}".encode(), hashlib.sha256).hexdigest()
    if not hmac.compare_digest(expected, signature):
        raise JoinRefusedError(401, f"the start key is not from this p2p:identitySecret; {RENEW}")
    if int(generation) != policy.generation:
        raise JoinRefusedError(401, f"the start key {name} was revoked; {RENEW}")
    today = time.strftime("%Y%m%d", time.gmtime(now))
    if today > last_day or (last_day == NO_EXPIRY and policy.keys_expire):
        raise JoinRefusedError(401, f"the start key {name} has expired; {RENEW}")
    return provider


def check_name(
    name: str, provider: str, policy: Policy, rules: Mapping[str, Any], nodes: Mapping[str, Any]
) -> guests.Guest:
    """Checks a name, and returns the guest that a machine of this provider becomes."""
    if not guests.NAME.fullmatch(name) or not name.startswith(f"{provider}-"):
        raise JoinRefusedError(
            403, f"this key is for names like {provider}-<instance id>, of at most 64 characters"
        )
    # The tailnet and DNS ignore case.
    if name.lower() in {known.lower() for known in [*policy.inventory, *nodes]}:
        raise JoinRefusedError(409, f"{name} is in the inventory, so only pulumi up sets it up")
    guest = guests.Guest(name, guests.number_of(name))
    reason = guests.why_excluded(guest, rules, nodes, {node.number for node in nodes.values()})
    if reason:
        raise JoinRefusedError(403, reason)
    return guest


class JoinLimit:
    """Counts the names that joined in the last hour. A machine that tries again counts once."""

    def __init__(self) -> None:
        self._joined: dict[str, float] = {}

    def take(self, name: str, max_joins: int, now: float) -> None:
        """Counts a join at the monotonic time `now`, or raises JoinRefusedError at the limit."""
        self._joined = {known: at for known, at in self._joined.items() if now - at < HOUR}
        if name not in self._joined and len(self._joined) >= max_joins:
            raise JoinRefusedError(
                429,
                f"p2p:selfProvisioning.joinsPerHour is reached here ({max_joins}); trying again",
            )
        self._joined.setdefault(name, now)
