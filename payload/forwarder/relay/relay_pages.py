"""What a relay answers to people and checks: who is registered, and a request passed on to one of them."""
import json, time
from forwarder.auth.answers import answer_line
from forwarder.config.values import NAME
from forwarder.http.exchange import reply
from forwarder.http.rate import Rate

REGISTER, FORWARD = b"/.p2p/register", b"/.p2p/forward/"
# Bytes of a body that is passed on, and of one that registers a node.
LARGEST, LARGEST_ENTRY = 1 << 20, 4096
# Requests of one node in a second, and at once.
REQUESTS, BURST = 10, 40
# Seconds for which a node that has no mailbox here stays registered.
LASTS = 300.0
# Senders that are remembered: guests come and go under new names.
MOST_SENDERS = 4096
UNKNOWN = "unknown peer"


class Unanswered(Exception):
    """Why there is no such answer, and the status that says so."""

    def __init__(self, status, message):
        super().__init__(message)
        self.status = status


class RelayPages:
    """`registered` is what nodes have said of themselves: shown to others, and never dialled."""

    def __init__(self, fleet):
        self.fleet = fleet
        self.registered = {}
        self._rates = {}

    def has(self, target):
        return self.fleet.settings.is_relay and (target == REGISTER or target.startswith(FORWARD))

    async def answer(self, exchange, who, pass_to):
        """True when the connection may bring another request. @param pass_to sends the request on to a peer"""
        try:
            if not self._rate(who.name).take():
                raise Unanswered(429, "too many requests of %s" % who.name)
            if exchange.request.target == REGISTER:
                return await self._register(exchange, who)
            return await pass_to(self._forwarded(exchange))
        except Unanswered as refusal:
            exchange.refuse(refusal.status, str(refusal), [answer_line(self.fleet.name, refusal.status)])
            return False

    def _rate(self, sender):
        rate = self._rates.pop(sender, None) or Rate(REQUESTS, BURST)
        while len(self._rates) >= MOST_SENDERS:
            del self._rates[next(iter(self._rates))]
        # The one that was heard last is the last to be forgotten.
        self._rates[sender] = rate
        return rate

    def peers(self):
        """Name and endpoint of every node that can be reached here; `mailbox` where it has told none."""
        now = time.monotonic()
        self.registered = {name: entry for name, entry in self.registered.items() if now - entry[1] < LASTS}
        found = {name.decode(): "mailbox" for name in self.fleet.hub.mailboxes}
        found.update((name, endpoint) for name, (endpoint, _) in self.registered.items())
        return found

    async def _register(self, exchange, who):
        body, length = bytearray(), exchange.body.length
        if exchange.request.method == b"POST":
            if length is None or length > LARGEST_ENTRY:
                raise Unanswered(413, "node_id and endpoint fit into %d bytes" % LARGEST_ENTRY)
            if length:
                await exchange.client.pump(exchange.body, None, tee=body.extend)
            endpoint = self._endpoint(bytes(body), who.name)
            if who.name not in self.registered and len(self.peers()) >= MOST_SENDERS:
                raise Unanswered(503, "no room for another node")
            self.registered[who.name] = endpoint, time.monotonic()
        elif exchange.request.method != b"GET" or length:
            raise Unanswered(405, "GET, or POST with node_id and endpoint")
        others = {name: endpoint for name, endpoint in sorted(self.peers().items()) if name != who.name}
        text = json.dumps({"peers": others}).encode()
        return reply(exchange.client, exchange.request, b"application/json", text, [answer_line(self.fleet.name, 200)])

    def _endpoint(self, body, sender):
        try:
            entry = json.loads(body.decode())
            node, endpoint = entry["node_id"], entry["endpoint"]
        except (ValueError, KeyError, TypeError):
            raise Unanswered(400, "expected JSON with node_id and endpoint")
        if node != sender:
            raise Unanswered(403, "%s cannot register another node" % sender)
        if not isinstance(endpoint, str) or not endpoint.startswith(("http://", "https://")) or len(endpoint) > 512:
            raise Unanswered(400, "endpoint: expected an http or https URL")
        return endpoint

    def _forwarded(self, exchange):
        """The peer that a request is for, which loses what stands before its own path."""
        name, _, path = exchange.request.target[len(FORWARD):].partition(b"/")
        name = name.decode()
        if not NAME.fullmatch(name) or name not in self.peers() or name not in self.fleet.peers:
            raise Unanswered(404, UNKNOWN)
        if exchange.body.length is None or exchange.body.length > LARGEST:
            raise Unanswered(413, "a relay passes on bodies of a known length up to %d bytes" % LARGEST)
        exchange.request.target = b"/" + path
        return self.fleet.peers[name]
