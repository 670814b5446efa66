"""Another node as this host sees it: its paths, their connections, and what is known about each."""
import asyncio, time
from typing import Any
from forwarder.auth import mutual_tls
from forwarder.config.identity_settings import VOTER
from forwarder.http.pool import Pool
from forwarder.routing.choice import Choice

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
        # A stream over a relay needs no socket, and a relay limits how many may be opened in a second.
        most_idle = {"most_idle": self.fleet.settings.requestsPerPeer} if way.relay else {}
        self.pool = Pool(self._connect, self.fleet.outbound, youngest_seconds=self._kept_seconds, **most_idle)
        host = "[%s]" % way.host if ":" in way.host else way.host
        default = 443 if way.tls else 80
        self.host_line = b"Host: " + (host if way.port == default else "%s:%d" % (host, way.port)).encode()

    def _kept_seconds(self) -> float:
        """One connection outlasts a round of the daemon's heartbeats, but not the peer's patience."""
        settings = self.fleet.settings
        return min(ROUND_SECONDS_PER_NODE * len(settings.nodes), 0.8 * settings.idleSeconds)

    def _connect(self, make):
        if self.way.tls:
            self.pool.idle_seconds = min(IDLE_WEBSOCKET, 0.8 * self.fleet.settings.idleSeconds)
        return mutual_tls.connect(self, make, self.fleet.settings.timeoutSeconds)

    def dial(self, make: Any, seconds: float) -> Any:
        """The path's bare byte stream. @raises Failed"""
        if self.way.relay:
            return self.fleet.relays.open(self.way.relay, self.peer.node.name, make, seconds)
        return self.fleet.dialler.open(self.way, make, seconds)

    def is_shared(self):
        """It leads to the entry, where any voter may answer."""
        entry = self.fleet.settings.entry
        return entry is not None and self.way.same(entry)

    def lines(self):
        """Headers that the path itself needs."""
        return [self.host_line, *(self.fleet.secrets.access if self.way.tls else ())]


class Peer:
    """The entry counts as a peer too, with the number 0."""

    def __init__(self, node, fleet):
        self.node, self.fleet = node, fleet
        self.is_entry = node.number == 0
        self.routes = {}
        self.choice = Choice([])
        self.under_way = 0
        self.exchanges = set()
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
        return self.is_entry or self.node.listing.role == VOTER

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
