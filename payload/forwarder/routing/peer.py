"""Another node as this host sees it: its paths, their connections, and what is known about each."""
import asyncio, time
from typing import Any
from forwarder.auth import mutual_tls
from forwarder.auth.admission import role_by_name
from forwarder.auth.signed.encryption import connect
from forwarder.auth.signed.identity import ANYBODY
from forwarder.config.identity_settings import VOTER
from forwarder.http.pool import Pool
from forwarder.routing.choice import Choice

# At the entry another voter may answer each time; beyond that the daemon tries again.
MOST_VOTERS = 16
# Seconds without an answer after which somebody should look at the path.
SUSPICIOUS = 2.0
# Seconds for which an idle WebSocket is kept: opening one takes two TLS handshakes.
IDLE_WEBSOCKET = 60.0
# The daemon sends heartbeats to one peer after the other. This allows for a slow path to each.
ROUND_SECONDS_PER_NODE = 0.4
PATH_DOWN = "the path is down"


class Route:
    """One path to one peer, with its connections."""

    def __init__(self, way, peer):
        self.way, self.peer, self.fleet = way, peer, peer.fleet
        # The direct path's: until when it is used without encryption, because the peer cannot encrypt.
        self.plain_until = 0.0
        # Until when requests are signed, because the peer is not ready for mutual TLS.
        self.signed_until = 0.0
        # A stream over a relay needs no socket, and a relay limits how many may be opened in a second.
        most_idle = {"most_idle": self.fleet.settings.requestsPerPeer} if way.relay else {}
        self.pool = Pool(self._connect, self.fleet.outbound, is_usable=self._is_usable, youngest_seconds=self._kept_seconds, **most_idle)
        host = "[%s]" % way.host if ":" in way.host else way.host
        default = 443 if way.tls else 80
        self.host_line = b"Host: " + (host if way.port == default else "%s:%d" % (host, way.port)).encode()

    def _kept_seconds(self) -> float:
        """One connection outlasts a round of the daemon's heartbeats, but not the peer's patience."""
        settings = self.fleet.settings
        return min(ROUND_SECONDS_PER_NODE * len(settings.nodes), 0.8 * settings.idleSeconds)

    def _connect(self, make):
        seconds = self.fleet.settings.timeoutSeconds
        if self.fleet.settings.identity is None:
            return self.open_signed(make, seconds)
        if self.way.tls:
            self.pool.idle_seconds = min(IDLE_WEBSOCKET, 0.8 * self.fleet.settings.idleSeconds)
        attempts = 1 + len(self.fleet.secrets.keys) + (MOST_VOTERS if self.is_shared() else 0)
        return mutual_tls.connect(self, make, seconds, attempts)

    def dial(self, make: Any, seconds: float) -> Any:
        """The path's bare byte stream. @raises Failed"""
        if self.way.relay:
            return self.fleet.relays.open(self.way.relay, self.peer.node.name, make, seconds)
        return self.fleet.dialler.open(self.way, make, seconds)

    async def open_signed(self, make: Any, seconds: float) -> Any:
        """A wire for requests that are signed with the fleet's secret. @raises Failed"""
        wire = await (connect(self, make, seconds) if self.way.kind == "direct" else self.dial(make, seconds))
        wire.signer = self.peer.node.name
        return wire

    def _is_usable(self, wire: Any) -> bool:
        return wire.member is not None or self.fleet.trust.signs(self)

    def is_shared(self):
        """It leads to the entry, where any voter may answer."""
        entry = self.fleet.settings.entry
        return entry is not None and self.way.same(entry)

    def lines(self):
        """Headers that the path itself needs."""
        return [self.host_line, *(self.fleet.secrets.access if self.way.tls else ())]


class Peer:
    """`receiver` is who a request is signed for; at the entry that changes with who answers there."""

    def __init__(self, node, fleet, receiver=None):
        self.node, self.fleet = node, fleet
        self.receiver = receiver or node.name.encode()
        self.is_entry = receiver == ANYBODY
        self.routes = {}
        self.choice = Choice([])
        self.under_way = 0
        self.exchanges = set()
        # Its clock minus ours in milliseconds, and which of our secrets it knows.
        self.skew = 0
        self.key_index = 0
        # The last attempt at mutual TLS with it has succeeded.
        self.is_mutual = False
        # What its forwarder says about its daemon: `up`, or why not; None: nobody has asked.
        self.daemon = None
        # Digest of the folder that a self-managed node was installed from.
        self.folder = None
        # This is what a standby last said of its copy.
        self.standby = None
        # Somebody should look at the paths now.
        self.wanted = asyncio.Event()
        self.arrange(node)

    def arrange(self, node):
        """New settings for the node; a path that is as before keeps its connections and its record."""
        self.node = node
        settings = self.fleet.settings
        routes = {}
        for way in node.ways:
            old = self.routes.get(way.kind)
            if old and old.way.same(way):
                routes[way.kind] = old
                # The run that changed these settings has probably reached the peer too.
                old.signed_until = 0.0
            else:
                routes[way.kind] = Route(way, self)
                self.choice.forget(way.kind)
        for key, route in self.routes.items():
            if routes.get(key) is not route:
                route.pool.clear("the path is not used any more")
        self.routes = routes
        self.choice.tune(settings.misses, settings.returns, settings.settleSeconds, settings.timeoutSeconds / 6)
        self.choice.arrange([way.kind for way in node.ways])

    def good(self, key, milliseconds=None):
        self._tell(self.choice.good(key, time.monotonic(), milliseconds))

    def probe_missed(self, key, reason):
        """A look at the path was in vain."""
        self._tell(self.choice.miss(key, time.monotonic(), reason))
        self._move(key)

    def miss(self, key, reason):
        self._tell(self.choice.miss(key, time.monotonic(), reason))
        self.wanted.set()

    def say_daemon(self, state):
        if state != self.daemon:
            if self.daemon is not None or state != "up":
                self.fleet.events.add("daemon", peer=self.node.name, reason=state)
            self.daemon = state

    def is_voter(self) -> bool:
        """Without identities every node has a voter's rights."""
        return self.is_entry or role_by_name(self.node.name, self.fleet.settings) == VOTER

    def key(self):
        """The secret to sign with; None where there is none."""
        keys = self.fleet.secrets.keys
        return keys[self.key_index % len(keys)] if keys else None

    def now(self):
        """Milliseconds on the peer's clock, as far as it is known."""
        return self.fleet.clock.now() + self.skew

    def learn_clock(self, theirs):
        skew = theirs - self.fleet.clock.now()
        if abs(skew - self.skew) > 5000 and abs(skew) > 5000:
            self.fleet.events.add("clock", peer=self.node.name, reason="its clock differs by %.1f s" % (skew / 1000))
        # A slow answer makes a clock look late, never early; and one that has just started wants to be signed for later.
        self.skew = skew if skew > 0 or skew < -1000 else 0

    def follow_clock(self, theirs):
        """It has refused us for our time: small differences count too."""
        self.learn_clock(theirs)
        self.skew = theirs - self.fleet.clock.now()

    def close(self, reason):
        for route in self.routes.values():
            route.pool.clear(reason)

    def may_work(self, key):
        path = self.choice.find(key)
        return path is not None and path.up is not False

    def why_unanswered(self, key: str, ending: str) -> str:
        """Explains a lost request. If this node gave it up, the cause is what made the path fail."""
        path = self.choice.find(key)
        return path.reason if ending == PATH_DOWN and path and path.reason else "no answer: " + ending

    def _tell(self, changes):
        for what, path, reason in changes:
            self.fleet.events.add(what, peer=self.node.name, path=path.key, reason=reason)
            route = self.routes.get(path.key)
            if what == "down" and route:
                route.pool.clear(PATH_DOWN)
        if changes:
            self._move()

    def _move(self, missed=None):
        """
        One that may be repeated need not wait for an answer that will not come: on a path that is down, or on one
        that has just missed a look as well.
        """
        now = time.monotonic()
        for exchange in list(self.exchanges):
            is_late = exchange.path == missed and now - exchange.began >= SUSPICIOUS
            is_stuck = exchange.path is not None and (is_late or not self.may_work(exchange.path))
            if is_stuck and exchange.upstream and exchange.is_safe() and exchange.can_repeat():
                exchange.left = exchange.path
                exchange.upstream.abort(PATH_DOWN)
