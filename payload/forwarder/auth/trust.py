"""
Chooses how to authenticate with each peer, and closes connections (wires) that lose their trust.

A node uses mutual TLS with its identity (its key and certificate), or signs requests with the
fleet's shared secret. The status calls peers "plain" while they still use signed requests. `fleet`
is the forwarder's shared state (fleet.py), and a route is one network path to one peer.
"""

from __future__ import annotations

import contextlib
import errno
import os
import time
from typing import Any

from forwarder.auth.admission import admit, allows_signatures
from forwarder.auth.credentials import Credentials, load_credentials
from forwarder.auth.roles import Refusals
from forwarder.config.identity_settings import BOTH, GUEST
from forwarder.config.watch import stamp
from forwarder.events import write_whole
from forwarder.http.wire import Wire

# A peer is plain for PLAIN_SECONDS after a signed request. At most MAX_PLAIN records are kept.
PLAIN_SECONDS, MAX_PLAIN = 120.0, 4096
# These errors mean a shortage of resources, not bad files, so the loaded credentials are kept.
TRANSIENT = (errno.EMFILE, errno.ENFILE, errno.ENOMEM)


class Trust:
    """Holds this node's `credentials`. They are None if mutual TLS is off or loading failed."""

    def __init__(self, fleet: Any) -> None:
        self.fleet = fleet
        self.credentials: Credentials | None = None
        self.failure: str | None = None
        self.refusals = Refusals()
        self._stamps: object = None
        # A marker file remembers across restarts that the identity has worked before.
        self._marker = fleet.state and os.path.join(fleet.state, "had-identity")
        self._had_identity = self._is_marked = bool(self._marker) and os.path.exists(self._marker)
        # The keys are (peer name, whether the request was inbound).
        self._last_signed_at: dict[tuple[str, bool], float] = {}

    def look(self) -> None:
        """Reloads the identity's files if they have changed, and closes untrusted connections."""
        files = self.fleet.settings.identity
        current = files and (files.file, files.roots, stamp(files.file), stamp(files.roots))
        if files is None:
            self.credentials = self.failure = self._stamps = None
        elif current != self._stamps or self.credentials is None:
            self._load(files, current)
        self._set_marker(files is not None and (self._had_identity or self.credentials is not None))
        self.review()

    def _set_marker(self, had_identity: bool) -> None:
        self._had_identity = had_identity
        if not self._marker or had_identity == self._is_marked:
            return
        # If the marker cannot be updated, the next call tries again.
        with contextlib.suppress(OSError):
            if had_identity:
                write_whole(self._marker, b"")
            elif os.path.exists(self._marker):
                os.unlink(self._marker)
            self._is_marked = had_identity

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

    # --- which protocol -------------------------------------------------------------------

    def obstacle(self) -> str | None:
        """Returns why this node cannot authenticate to any peer, or None if it can."""
        if self.credentials is not None:
            return None
        settings = self.fleet.settings
        if settings and not allows_signatures(settings.node, settings):
            return self.failure or "cannot encrypt: the identity has not been read yet"
        return None if self.fleet.secrets.keys else "no fleet secret"

    def has_lost_identity(self) -> bool:
        """
        Tells whether an identity that once worked fails now. Such a node avoids tunnels and relays,
        because they could read its requests without mutual TLS.
        """
        return self._had_identity and self.credentials is None

    def may_sign_to(self, name: str) -> bool:
        settings = self.fleet.settings
        has_secret = bool(self.fleet.secrets.keys)
        return has_secret and allows_signatures(name, settings) and self.obstacle() is None

    def signs(self, route: Any) -> bool:
        """Tells whether new connections on a route use signed requests instead of mutual TLS."""
        settings, peer = self.fleet.settings, route.peer
        if settings.identity is None:
            return True
        if not self.may_sign_to(peer.node.name):
            return False
        if self.has_lost_identity() and (route.way.tls or route.way.relay):
            return False
        is_listed = settings.by_fingerprint if peer.is_entry else peer.node.listing.fingerprints
        return self.credentials is None or not is_listed or time.monotonic() < route.signed_until

    # --- open connections -----------------------------------------------------------------

    def review(self) -> None:
        """Closes every connection, in both directions, that would not be accepted now."""
        fleet, closed = self.fleet, {}
        for wire in [*fleet.inbound.accepted, *fleet.outbound.others]:
            reason = None if wire.lost else self._reason_to_close(wire)
            if reason is not None:
                closed[wire.member.name if wire.member else wire.signer] = reason
                wire.abort(reason)
        for name, reason in closed.items():
            fleet.events.add("disconnected", peer=name, reason=reason)

    def _reason_to_close(self, wire: Wire) -> str | None:
        settings = self.fleet.settings
        if wire.member is not None:
            if self.credentials is None:
                return self.failure or "identities were turned off"
            member = admit(wire.certificate, settings)
            if member is None:
                return "its certificate is no longer listed"
            return None if member == wire.member else "its name, number or role has changed"
        if wire.signer is None:
            return None
        if not allows_signatures(wire.signer, settings):
            return "mutual TLS is required now"
        if wire.signed_with is not None and wire.signed_with not in self.fleet.secrets.keys:
            return "the secret that opened the mailbox was replaced"
        return self.obstacle()

    # --- the status -----------------------------------------------------------------------

    def note(self, name: str, wire: Wire, is_inbound: bool) -> None:
        """Records whether a request was signed, so that the status can list the plain peers."""
        self._last_signed_at.pop((name, is_inbound), None)
        if wire.member is None and self.fleet.settings.identity is not None:
            self._last_signed_at[name, is_inbound] = time.monotonic()
            if len(self._last_signed_at) > MAX_PLAIN:
                del self._last_signed_at[next(iter(self._last_signed_at))]

    def report(self) -> dict[str, object] | None:
        settings = self.fleet.settings
        if settings is None or settings.identity is None:
            return None
        problem = self.failure or self._listing_problem()
        return {
            "mode": settings.identity.mode,
            "ready": self.credentials is not None and problem is None,
            "problem": problem,
            "fingerprint": self.credentials and self.credentials.certificate.fingerprint,
            "serial": settings.serial,
            "plain": self._plain_peers() if settings.identity.mode == BOTH else [],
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

    def _plain_peers(self) -> list[str]:
        fleet, since = self.fleet, time.monotonic() - PLAIN_SECONDS
        names = {name for (name, _), when in self._last_signed_at.items() if when > since}
        wires = [*fleet.inbound.accepted, *fleet.outbound.others]
        names.update(wire.signer for wire in wires if wire.signed_with is not None)
        return sorted(name for name in names if allows_signatures(name, fleet.settings))
