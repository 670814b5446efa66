"""The other paths' side: lets in who can prove to be of the fleet, and goes to the daemon in that node's name."""
import json, time
from forwarder import installed_folder
from forwarder.auth import roles
from forwarder.auth.admission import Member
from forwarder.auth.answers import answer_line
from forwarder.auth.daemon_token import HEADERS
from forwarder.auth.mutual_tls import MTLS, Acceptor
from forwarder.auth.open_port import OpenPort, caller_of
from forwarder.auth.token_check import settle
from forwarder.config.settings import loopback
from forwarder.http.dial import Failed, from_address
from forwarder.http.exchange import Exchange, reply
from forwarder.http.http1 import Malformed, Request, write_head
from forwarder.http.pool import Pool
from forwarder.http.request_server import RequestServer
from forwarder.http.wire import Gone, Wire
from forwarder.join.join_server import JoinServer, is_join
from forwarder.relay.relay_hub import MAILBOX
from forwarder.routing.ping import NODES, PING
from forwarder.transfers.transfer_server import TRANSFERS, TransferServer
from forwarder.transfers import standby_report

# An edge's own headers would make the daemon record the edge, or reveal the client's address to it.
DROPPED = {
    b"host", b"x-forwarded-for", b"x-forwarded-proto", b"x-forwarded-host", b"x-real-ip", b"forwarded", b"true-client-ip", b"cdn-loop",
}
MOST_SENDERS = 4096
# For monitors of the fleet. It is the forwarder that answers: whether the daemon does is one of the metrics.
METRICS, METRICS_TYPE = b"/.p2p/metrics", b"text/plain; version=0.0.4; charset=utf-8"


class Inbound(RequestServer):
    title = "inbound"

    def __init__(self, fleet):
        super().__init__(fleet, fleet.inbound)
        self.pools = {}
        self.under_way = {}
        self.refused = {}
        self.transfers = TransferServer(fleet)
        self.acceptor = Acceptor(fleet, self._count)
        self.joins = JoinServer(fleet, self.acceptor.handshake, self._count)
        self.open_port = OpenPort(fleet.own)

    def _opened(self, wire: Wire) -> None:
        # A stream over a relay has no address.
        peer = wire.transport.get_extra_info("peername")
        if peer:
            wire.caller, wire.is_unlisted = caller_of(peer[0]), self.open_port.is_unlisted(peer[0])
        super()._opened(wire)

    def ended(self, wire: Wire) -> None:
        # A refused stranger lingers to read the answer, but must not keep a node out meanwhile.
        if not wire.known:
            self.connections.busy(wire, False)

    def forget(self, nodes: "set[str]") -> None:
        """Ends what nodes that have left the fleet still have here."""
        self.transfers.end_all_of(nodes)
        for name in nodes:
            self.fleet.relay_pages.registered.pop(name, None)

    async def next_head(self, wire):
        """The first head must come soon; between two of a known connection there is time."""
        settings = self.fleet.settings
        wire.patience = settings.idleSeconds
        if wire.known and not wire.buffer:
            wire.deadline = None
            wire.started = lambda: setattr(wire, "deadline", time.monotonic() + settings.headSeconds)
        else:
            wire.deadline = time.monotonic() + settings.headSeconds
        head = await wire.head()
        wire.deadline = None
        return head

    def refuse(self, wire, status, mistake):
        self._count("garbage", str(mistake))
        if wire.is_unlisted and wire.member is None:
            return wire.abort("unlisted")
        super().refuse(wire, status, mistake)

    async def _answer_unlisted(self, wire: Wire, request: Request) -> bool:
        """Offers only the upgrade to mutual TLS, and joining. Any other request ends the connection without a word."""
        if self.fleet.trust.credentials is not None:
            if request.target == MTLS:
                return await self.acceptor.accept(wire, request)
            if is_join(request.target) and self.joins.offers(request.target):
                await self.joins.answer(wire, request)
                return False
        self._count("unlisted", "%s has shown no certificate" % wire.caller)
        wire.abort("unlisted")
        return False

    async def answer(self, wire, request):
        """True when the connection may bring another request."""
        if wire.is_unlisted and wire.member is None:
            return await self._answer_unlisted(wire, request)
        fleet, settings = self.fleet, self.fleet.settings
        exchange = Exchange(wire, request, settings.stallSeconds, settings.answerSeconds)
        if request.target == MTLS and fleet.trust.credentials is not None:
            return await self.acceptor.accept(wire, request)
        if is_join(request.target):
            return await self.joins.answer(wire, request)
        who = wire.member
        if who is None:
            self._count("identity", "mutual TLS is required")
            exchange.refuse(401, "refused: identity", [b"X-P2P-Fault: identity"])
            return False
        if who.name in settings.peers:
            fleet.callers.note(settings.peers[who.name].device, wire.caller)
        return await self.serve(exchange, who)

    async def serve(self, exchange: Exchange, who: Member) -> bool:
        """As `answer`, for a sender that is known. The daemon is dialled from the address that stands for the sender."""
        fleet, settings, wire, request = self.fleet, self.fleet.settings, exchange.client, exchange.request
        if not roles.allows(who.role, request.method, request.target):
            return self._refuse_role(exchange, who)
        if request.target in (PING, NODES, METRICS):
            return self._answer(wire, request, exchange, who)
        if request.target == MAILBOX:
            await fleet.hub.serve(wire, request, who)
            return False
        count = self.under_way.get(who.name, 0)
        if count >= settings.requestsPerPeer:
            exchange.refuse(503, "too many requests of %s" % who.name, [answer_line(fleet.name, 503, "busy")])
            return False
        self.under_way[who.name] = count + 1
        try:
            if request.target.startswith(TRANSFERS):
                return await self.transfers.answer(exchange, who)
            if fleet.relay_pages.has(request.target):
                return await fleet.relay_pages.answer(exchange, who, lambda peer: self._pass(exchange, self._pool("127.0.0.1", peer)))
            if fleet.drain.refuses_start(request):
                # Not 200 with `success: false`: some of the daemon's callers read only the status, and would think that the job runs.
                exchange.refuse(503, "%s is drained" % settings.node, [answer_line(fleet.name, 503)])
                return False
            fleet.activity.receiving(exchange)
            keeps = await self._pass(exchange, self._pool(loopback(who.number)))
            # A leader in good order refuses the claims of a node that is not in the inventory.
            if who.name in settings.peers:
                fleet.activity.answered(exchange, who.name)
            return keeps
        finally:
            exchange.part("given up")
            self.under_way[who.name] -= 1
            if not self.under_way[who.name]:
                del self.under_way[who.name]

    def _refuse_role(self, exchange: Exchange, who: Member) -> bool:
        fleet, request, role = self.fleet, exchange.request, who.role
        fleet.trust.refusals.add(who.name, role, request.method, request.target)
        route = (b"%s %s" % (request.method[:roles.MAX_METHOD], request.target.partition(b"?")[0][:roles.MAX_PATH])).decode()
        message = "%s is a %s, and may not ask for %s" % (who.name, role, route)
        self._count("role", message)
        exchange.refuse(403, message, [answer_line(fleet.name, 403, "role")])
        return False

    def guest_addresses(self) -> "list[str]":
        """Returns the addresses that stand for senders outside the list. A Mac has to add them to its loopback."""
        nodes = self.fleet.settings.nodes.values() if self.fleet.settings else ()
        return sorted({source for source, peer in self.pools if peer is None} - {node.loopback for node in nodes})

    def _answer(self, wire, request, exchange, who):
        if request.method != b"GET" or exchange.body.length != 0:
            raise Malformed("only GET", 405)
        fleet, kind = self.fleet, b"application/json"
        if request.target == METRICS:
            body, kind = fleet.admin.metrics(), METRICS_TYPE
        elif request.target == PING:
            asker = fleet.settings.nodes.get(who.name)
            standby = standby_report.for_ping(fleet.state, fleet.settings.node) if fleet.state and asker and asker.watched else {}
            body = json.dumps({"node": fleet.settings.node, "daemon": fleet.daemon, "serial": fleet.settings.serial, **standby, **fleet.leadership.for_ping(asker.name if asker and asker.watched else None), **fleet.absence.for_ping(), **installed_folder.for_ping(fleet.own), **fleet.pending.for_ping()}).encode()
        else:
            body = fleet.nodes_text
        return reply(wire, request, kind, body, [answer_line(fleet.name, 200)])

    async def _pass(self, exchange, pool):
        fleet, fresh, attempt = self.fleet, False, 0
        daemon_token = fleet.daemon_token
        token, tried = daemon_token.taken, []
        while True:
            attempt += 1
            try:
                if daemon_token.release is not None and exchange.is_too_large():
                    # Refused by the daemon of before, it could not be given to it again.
                    upstream, token = await settle(pool, daemon_token, self._host(), fleet.settings.answerSeconds)
                    used = False
                else:
                    upstream, used = await pool.take(fresh)
            except (Failed, Gone, ValueError, OverflowError) as failure:
                return self._fail(exchange, 502, "the daemon: %s" % failure)
            try:
                exchange.start(upstream, self._head_for_daemon(exchange.request, token))
                response = await exchange.answer()
            except Gone as gone:
                exchange.part("gone")
                if used and exchange.is_safe() and exchange.can_repeat() and attempt < 3:
                    fresh = True
                    continue
                if isinstance(exchange.broken, Malformed):
                    raise exchange.broken
                return self._fail(exchange, 502, "the daemon gave no answer: %s" % gone)
            except (ValueError, OverflowError) as mistake:
                exchange.part("out of step")
                return self._fail(exchange, 502, "the daemon did not answer with HTTP: %s" % mistake)
            if response.status == 401 and exchange.can_repeat():
                # It has done nothing. While a release is switched, its daemon may be the one before, or the next.
                tried.append(token)
                others = daemon_token.others(tried)
                if others:
                    exchange.part("asks for another token")
                    token, attempt = others[0], 0
                    continue
            elif response.status != 401 and tried:
                daemon_token.taken = token
            if not response.has_room():
                exchange.part("too large")
                return self._fail(exchange, 502, "the daemon: the head of its answer is too large to be sent on")
            proof = answer_line(fleet.name, response.status)
            try:
                return await exchange.complete(response, pool, [proof])
            except (Gone, ValueError) as broken:
                exchange.client.abort("the connection was lost during the answer: %s" % broken)
                return False

    def _head_for_daemon(self, request, token):
        dropped = DROPPED if token is None else DROPPED | HEADERS
        lines = [line for line in request.lines(dropped) if not line[:3].lower() == b"cf-"]
        return write_head(
            b"%s %s %s" % (request.method, request.target, request.version),
            [self._host(), *lines, *self.fleet.daemon_token.lines(token)],
        )

    def _host(self):
        return b"Host: 127.0.0.1:%d" % self.fleet.settings.daemon_port

    def _fail(self, exchange, status, message):
        exchange.refuse(status, message, [answer_line(self.fleet.name, status, "daemon")])
        return False

    def _pool(self, source, peer=None):
        """Connections from an address to the daemon; with a peer: to that one, as this host's own processes have them."""
        key = source, peer
        pool = self.pools.get(key)
        if pool is None:
            while len(self.pools) >= MOST_SENDERS:
                self.pools.pop(next(iter(self.pools))).clear("too many senders")
            fleet = self.fleet

            def connect(make):
                host, port = (peer.node.loopback, peer.node.port) if peer else ("127.0.0.1", fleet.settings.daemon_port)
                return from_address(host, port, source, make, fleet.settings.timeoutSeconds)

            pool = self.pools[key] = Pool(connect, fleet.inbound, most_idle=4)
        return pool

    def _count(self, fault, message):
        """Refusals are counted; one event a minute for each kind is enough to be seen."""
        count, said = self.refused.get(fault, (0, None))
        now = time.monotonic()
        if said is None or now - said > 60:
            self.fleet.events.add("refused", reason="%s: %s (%d so far)" % (fault, message, count + 1))
            said = now
        self.refused[fault] = (count + 1, said)
