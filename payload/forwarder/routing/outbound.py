"""This host's side: takes the daemon's connection for a node and carries it over the best path."""
import asyncio, time
from forwarder.auth.answers import foreign_answer, has_answer_line
from forwarder.auth.daemon_token import HEADERS
from forwarder.http.dial import Failed
from forwarder.http.exchange import Exchange, error
from forwarder.http.http1 import Malformed, Response, write_head
from forwarder.http.request_server import RequestServer
from forwarder.http.wire import Gone
from forwarder.jobs import worker_answers
from forwarder.jobs.claims import FAIL
from forwarder.jobs.drain import JSON, answer_no_work, pass_without_jobs, read_heartbeat_answer, send_whole
from forwarder.routing.file_paths import paths_for
from forwarder.routing.peer import SUSPICIOUS

# What a daemon may ask at the entry. Whom it met there by anything else it would record under the entry's address.
JOINING = (b"GET", b"HEAD")
ENTRY_ONLY = "this is the entry, no node's address, and only GET and HEAD are answered: GET /relay/peers tells the nodes'"
# What an edge answers without having asked anybody behind it.
EDGE_ONLY = {401, 403, 404, 421, 429, 530}
# Seconds between two rounds over paths of which none works.
ROUND = 1.0
# Where a request comes from is the receiver's forwarder's to say.
DROPPED = {b"host", b"x-forwarded-for", b"x-real-ip", b"cf-connecting-ip", b"forwarded"}


class Lost(Exception):
    """The path did not do it; `repeat`: another one may be tried."""

    def __init__(self, reason, repeat):
        super().__init__(reason)
        self.repeat = repeat


class Outbound(RequestServer):
    """What listens on a peer's loopback address."""

    def __init__(self, peer, keeps_results=True):
        super().__init__(peer.fleet, peer.fleet.outbound)
        self.results = peer.fleet.results if keeps_results and not peer.is_entry else None
        self.peer, self.title = peer, "request to " + peer.node.name

    def turn_away(self, wire):
        error(wire, 503, "too many connections")
        wire.close()

    async def answer(self, wire, request):
        peer, settings = self.peer, self.fleet.settings
        exchange = Exchange(wire, request, settings.stallSeconds, settings.answerSeconds)
        if not request.has_room():
            # Sent on, it would be refused behind the path, and the path be blamed.
            raise OverflowError("the head is too large to be sent on")
        self.fleet.activity.sending(exchange, settings.peers, not settings.leader or settings.leader.node == peer.node.name)
        self.fleet.claims.sending(exchange, settings.peers)
        if self.results and self.results.is_report(exchange):
            await self.results.pass_on(exchange, peer.node.name)
            return False
        if self.fleet.drain.refuses_claim(request, settings.peers):
            answer_no_work(exchange)
            return False
        if not peer.is_voter() and worker_answers.is_claim(request):
            answer_no_work(exchange, is_drained=False)
            return False
        if peer.is_entry and request.method not in JOINING:
            exchange.refuse(421, ENTRY_ONLY)
            return False
        if peer.under_way >= settings.requestsPerPeer:
            exchange.refuse(503, "too many requests to %s" % peer.node.name, [b"Retry-After: 1"])
            return False
        obstacle = self.fleet.trust.obstacle()
        if obstacle is not None:
            exchange.refuse(503, obstacle)
            return False
        peer.under_way += 1
        peer.exchanges.add(exchange)
        try:
            return await self._try_all(exchange)
        finally:
            peer.under_way -= 1
            peer.exchanges.discard(exchange)
            exchange.part("given up")
            self._track_claims(exchange)

    def _track_claims(self, exchange: Exchange) -> None:
        request, claims = exchange.request, self.fleet.claims
        if exchange.status == 200 and exchange.answer_start:
            claims.answered(bytes(exchange.answer_start), self.fleet.queue.credentials(request.lines()))
        # The forwarder's own requests come without `results`, and are no reports of the daemon.
        elif self.results and request.target == FAIL and exchange.kept:
            claims.reported(bytes(exchange.kept))

    async def _try_all(self, exchange):
        """Round after round, for as long as the daemon waits: a path that comes back meanwhile costs it nothing."""
        wire, until = exchange.client, time.monotonic() + self.fleet.settings.holdSeconds
        while True:
            tried, may_repeat = [], True
            for path in paths_for(self.peer, exchange.request.target):
                try:
                    return await self._try(exchange, path.key)
                except Lost as lost:
                    tried.append("%s: %s" % (path.key, lost))
                    if exchange.answered:
                        wire.abort("the connection was lost during the answer")
                    may_repeat = lost.repeat and not exchange.answered and exchange.broken is None and not wire.lost
                    if not may_repeat:
                        break
            left = until - time.monotonic()
            if not may_repeat or left <= 0 or not exchange.can_repeat():
                break
            await asyncio.sleep(min(ROUND, left))
        if isinstance(exchange.broken, Malformed):
            exchange.refuse(400, str(exchange.broken))
        else:
            exchange.refuse(502, "no path to %s worked: %s" % (self.peer.node.name, "; ".join(tried) or "it has none"))
        return False

    async def _try(self, exchange, key):
        """As `answer`. @raises Lost"""
        peer, attempts, fresh = self.peer, 0, False
        route = peer.routes.get(key)
        if route is None:
            raise Lost("not used any more", True)
        is_voter = peer.is_voter()
        is_censored = not is_voter and worker_answers.is_relay_heartbeat(exchange.request)
        is_filtered = is_censored or self.fleet.drain.filters_answer(exchange.request)
        while True:
            attempts += 1
            try:
                upstream, used = await route.pool.take(fresh)
            except Failed as failure:
                peer.miss(key, str(failure))
                raise Lost(str(failure), True)
            exchange.path = key
            try:
                response = await self._ask(exchange, route, upstream, is_filtered)
            except Gone as gone:
                exchange.part("gone")
                repeat = (exchange.is_safe() or upstream.untouched) and exchange.can_repeat()
                if used and repeat and attempts < 3 and peer.may_work(key) and exchange.left != key:
                    # It was closed while nobody used it: that says nothing about the path.
                    fresh = True
                    continue
                raise self._missed(exchange, key, peer.why_unanswered(key, str(gone)), repeat)
            except (ValueError, OverflowError) as mistake:
                exchange.part("out of step")
                raise self._missed(exchange, key, "no HTTP: %s" % mistake, exchange.is_safe() and exchange.can_repeat())
            if not has_answer_line(response):
                exchange.part("not the peer's answer")
                reason = foreign_answer(response, peer.node.name)
                untouched = exchange.is_safe() or response.status in EDGE_ONLY
                raise self._missed(exchange, key, reason, untouched and exchange.can_repeat())
            peer.good(key)
            if not is_voter:
                worker_answers.drop_redirect(response)
            try:
                if is_censored and response.status // 100 == 2:
                    await self._pass_without_commands(exchange, response)
                    return False
                if is_filtered:
                    await pass_without_jobs(exchange, response)
                    return False
                return await exchange.complete(response, route.pool)
            except (Gone, ValueError) as broken:
                raise Lost("the connection was lost during the answer: %s" % broken, False)

    async def _pass_without_commands(self, exchange: Exchange, response: Response) -> None:
        body, had_commands = worker_answers.without_commands(await read_heartbeat_answer(exchange, response))
        if had_commands:
            node = self.peer.node
            self.fleet.trust.refusals.add(node.name, node.listing.role, b"COMMANDS", exchange.request.target)
        send_whole(exchange, response.first, [JSON], body)

    async def _ask(self, exchange, route, upstream, is_filtered):
        peer, request = self.peer, exchange.request
        # Also for a client of HTTP/1.0: without chunks, an answer that is cut on the way could look whole.
        first = b"%s %s HTTP/1.1" % (request.method, request.target)
        # The other forwarder knows what its daemon asks for.
        dropped = DROPPED if self.fleet.daemon_token.named is None else DROPPED | HEADERS
        if is_filtered or exchange.answer_start is not None:
            # An edge would compress the answer.
            dropped = dropped | {b"accept-encoding"}
        head = write_head(first, [route.host_line, *request.lines(dropped)])
        alarm = asyncio.get_event_loop().call_later(SUSPICIOUS, peer.wanted.set)
        try:
            exchange.start(upstream, head)
            return await exchange.answer()
        finally:
            alarm.cancel()

    def _missed(self, exchange, key, reason, repeat):
        # A client that left, or sent nonsense, says nothing about the path.
        if exchange.broken is None and not exchange.client.lost:
            self.peer.miss(key, reason)
        return Lost(reason, repeat)
