"""Decides who may join as a guest, by start key, name and joins per hour. It does no I/O."""

from __future__ import annotations

import hashlib
import hmac
import re
import time
from typing import Any, Mapping, NamedTuple

from forwarder.auth import guests

# As in components/rentals/startKey.ts, a key has the provider, the generation, the last day, and
# the HMAC of these.
START_KEY = re.compile(r"(([a-z]{1,16})-([0-9]{1,6})-([0-9]{8})):([0-9a-f]{64})")
NO_EXPIRY = "99991231"
HOUR = 3600.0
RENEW = "get a new one with: fleet outputs --format onstart-env (user data: --format onstart)"


class JoinRefusedError(Exception):
    """
    Refuses a join. `status` is the HTTP status of the answer; the text goes into the machine's log.
    """

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


class Policy(NamedTuple):
    """Holds what a run writes to a voter's join.json (components/rentals/joinPart.ts)."""

    generation: int
    keys_expire: bool
    joins_per_hour: int
    # These are all names of the inventory, also those of hosts that are not deployed.
    inventory: list[str]
    # This has the texts of the join clients, by SHA-256.
    clients: dict[str, str]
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
    """
    Checks a start key, and returns the provider whose machines may join with this key. `now` is in
    seconds since 1970.
    """
    found = START_KEY.fullmatch(key)
    if not found:
        raise JoinRefusedError(401, f"P2P_START_KEY is not a start key; {RENEW}")
    name, provider, generation, last_day, proof = found.groups()
    expected = hmac.new(secret, f"p2p start key\n{name}".encode(), hashlib.sha256).hexdigest()
    if not hmac.compare_digest(expected, proof):
        raise JoinRefusedError(401, f"the start key is not from this p2p:identitySecret; {RENEW}")
    if int(generation) != policy.generation:
        raise JoinRefusedError(401, f"the start key {name} was revoked; {RENEW}")
    today = time.strftime("%Y%m%d", time.gmtime(now))
    if today > last_day or (last_day == NO_EXPIRY and policy.keys_expire):
        raise JoinRefusedError(401, f"the start key {name} has expired; {RENEW}")
    return provider


def check_name(
    name: str, provider: str, policy: Policy, head: Mapping[str, Any], nodes: Mapping[str, Any]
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
    reason = guests.why_excluded(guest, head, nodes)
    if reason:
        raise JoinRefusedError(403, reason)
    return guest


class JoinLimit:
    """Counts the names that joined in the last hour. A machine that tries again counts once."""

    def __init__(self) -> None:
        self._joined: dict[str, float] = {}

    def take(self, name: str, max_joins: int, now: float) -> None:
        """
        Counts a join, or raises JoinRefusedError at the limit. `now` is in seconds of a monotonic
        clock.
        """
        self._joined = {known: at for known, at in self._joined.items() if now - at < HOUR}
        if name not in self._joined and len(self._joined) >= max_joins:
            raise JoinRefusedError(
                429,
                f"p2p:selfProvisioning.joinsPerHour is reached here ({max_joins}); trying again",
            )
        self._joined.setdefault(name, now)
