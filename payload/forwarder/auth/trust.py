"""
Holds this node's identity (its key and certificate), and closes connections (wires) that lose
their trust. `fleet` is the forwarder's shared state (fleet.py).
"""

from __future__ import annotations

import errno
from typing import Any

from forwarder.auth.admission import admit
from forwarder.auth.credentials import Credentials, load_credentials
from forwarder.auth.roles import Refusals
from forwarder.config.identity_settings import GUEST
from forwarder.config.watch import stamp
from forwarder.http.wire import Wire

# These errors mean a shortage of resources, not bad files, so the loaded credentials are kept.
TRANSIENT = (errno.EMFILE, errno.ENFILE, errno.ENOMEM)


class Trust:
    """Holds this node's `credentials`. They are None while they cannot be loaded."""

    def __init__(self, fleet: Any) -> None:
        self.fleet = fleet
        self.credentials: Credentials | None = None
        self.failure: str | None = None
        self.refusals = Refusals()
        self._stamps: object = None

    def look(self) -> None:
        """Reloads the identity's files if they have changed, and closes untrusted connections."""
        files = self.fleet.settings.identity
        current = (files.file, files.roots, stamp(files.file), stamp(files.roots))
        if current != self._stamps or self.credentials is None:
            self._load(files, current)
        self.review()

    def _load(self, files: Any, current: object) -> None:
        try:
            self.credentials, self.failure, self._stamps = (load_credentials(files), None, current)
            self.fleet.events.add("identity", reason=self.credentials.certificate.fingerprint)
        except Exception as error:  # Whatever the reason is, nothing is sent unencrypted instead.
            if self.credentials and getattr(error, "errno", None) in TRANSIENT:
                return
            failure = f"cannot encrypt: {error}"
            if failure != self.failure:
                self.fleet.events.add("identity refused", reason=failure)
            self.credentials, self.failure = None, failure

    def obstacle(self) -> str | None:
        """Returns why this node cannot authenticate to any peer, or None if it can."""
        if self.credentials is not None:
            return None
        return self.failure or "cannot encrypt: the identity has not been read yet"

    def review(self) -> None:
        """Closes every connection, in both directions, that would not be accepted now."""
        fleet, closed = self.fleet, {}
        for wire in [*fleet.inbound.accepted, *fleet.outbound.others]:
            reason = None if wire.lost or wire.member is None else self._reason_to_close(wire)
            if reason is not None:
                closed[wire.member.name] = reason
                wire.abort(reason)
        for name, reason in closed.items():
            fleet.events.add("disconnected", peer=name, reason=reason)

    def _reason_to_close(self, wire: Wire) -> str | None:
        if self.credentials is None:
            return self.failure
        member = admit(wire.certificate, self.fleet.settings)
        if member is None:
            return "its certificate is no longer listed"
        return None if member == wire.member else "its name, number or role has changed"

    def report(self) -> dict[str, object] | None:
        settings = self.fleet.settings
        if settings is None:
            return None
        problem = self.failure or self._listing_problem()
        return {
            "mode": "required",
            "ready": self.credentials is not None and problem is None,
            "problem": problem,
            "fingerprint": self.credentials and self.credentials.certificate.fingerprint,
            "serial": settings.serial,
            "refusals": self.refusals.report(),
        }

    def _listing_problem(self) -> str | None:
        """Describes a mismatch between this node's certificate and the list of nodes, if any."""
        settings = self.fleet.settings
        if self.credentials is None:
            return None
        member = admit(self.credentials.certificate, settings)
        if member is not None and member.name != settings.node:
            return f"this node's certificate is listed for {member.name}, not for {settings.node}"
        # A guest's list has an entry for the guest itself, but no fingerprint.
        if member is None and settings.nodes[settings.node].listing.role != GUEST:
            return "this node's certificate is not in its list of nodes"
        return None
