"""The relay that a forwarder is for others: nodes keep a connection here, and frames pass between them."""
import time
from forwarder.auth.answers import answer_line
from forwarder.http.exchange import error
from forwarder.http.http1 import write_head
from forwarder.http.rate import Rate
from forwarder.http.websocket import Channel, accept_key
from forwarder.relay.stream import DATA, EVERY, OPEN, RESET, pack, unpack

# Where a node's connection to its mailbox begins.
MAILBOX = b"/.p2p/mailbox"
# Bytes that wait for one slow node, and for all of them together, beyond which their streams are ended.
MOST_WAITING, MOST_TOGETHER = 32 << 20, 64 << 20
# Streams that a node may open in a second, and at once: a voter checks its paths to all nodes together.
OPENS, BURST = 50, 2000


def address(peer, frame):
    """What a node sends to its relay: for whom, then the frame."""
    return bytes((len(peer),)) + peer + frame


class Mailbox:
    """One node that can be reached here. `channel` sends and knows what is waiting."""

    def __init__(self, channel):
        self.channel, self.since = channel, time.time()
        self.opens = Rate(OPENS, BURST)
        # The mailboxes that it has exchanged frames with. Only their nodes can be waiting for this one.
        self.contacts = set()


class Hub:
    """`mailboxes` by the node's name in bytes."""

    def __init__(self, fleet):
        self.fleet = fleet
        self.mailboxes = {}

    async def serve(self, wire, request, who):
        """Turns the connection into the sender's mailbox until it ends."""
        fleet, key, name = self.fleet, request.value(b"sec-websocket-key"), who.name.encode()
        if not fleet.settings.is_relay:
            return error(wire, 404, "this node is not a relay")
        if request.method != b"GET" or (request.value(b"upgrade") or b"").lower() != b"websocket" or not key:
            return error(wire, 426, "a mailbox is a WebSocket", [b"Upgrade: websocket"])
        lines = [b"Upgrade: websocket", b"Connection: Upgrade", b"Sec-WebSocket-Accept: " + accept_key(key)]
        proof = answer_line(fleet.name, 101)
        wire.send(write_head(b"HTTP/1.1 101 Switching Protocols", [*lines, proof]))
        channel = Channel(wire, False, lambda message: self._received(name, message))
        # The client waits for this message before it uses the mailbox.
        channel.send(write_head(b"HTTP/1.1 101 Switching Protocols", [proof]))
        self.enter(name, channel)
        try:
            await channel.run()
        finally:
            self.leave(name, channel)

    def enter(self, name, channel):
        """A node that connects anew has lost its old connection, even if nobody has noticed yet."""
        old = self.mailboxes.get(name)
        self.mailboxes[name] = Mailbox(channel)
        if old is not None:
            old.channel.close("the node has connected anew")
            self._tell_gone(old, name, b"the node has connected anew")
        else:
            self.fleet.events.add("mailbox", peer=name.decode(), reason="connected")

    def leave(self, name, channel):
        mailbox = self.mailboxes.get(name)
        if mailbox is not None and mailbox.channel is channel:
            del self.mailboxes[name]
            self._tell_gone(mailbox, name, b"the node has left the relay")
            self.fleet.events.add("mailbox", peer=name.decode(), reason="gone: %s" % channel.reason)

    def sweep(self, silence):
        for mailbox in list(self.mailboxes.values()):
            mailbox.channel.check(silence)

    def pass_on(self, sender, peer, frame):
        """One frame from a node to another. @raises ValueError where it is none of that sender's"""
        kind, number, count, name, _ = unpack(frame)
        if name != sender:
            raise ValueError("a frame in the name of another node")
        mailbox, own = self.mailboxes.get(peer), self.mailboxes.get(sender)
        if mailbox is None:
            why = b"the node is not connected to this relay"
        elif kind == OPEN and own is not None and not own.opens.take():
            why = b"the relay takes no more new streams of this node now"
        elif kind == DATA and not self._has_room(mailbox.channel):
            why = b"the node reads too slowly"
            mailbox.channel.send(pack(RESET, number, count, sender, why))
        else:
            if own is not None and own is not mailbox:
                own.contacts.add(mailbox)
                mailbox.contacts.add(own)
            mailbox.channel.send(frame)
            return
        if kind != RESET and own is not None:
            own.channel.send(pack(RESET, number, count, peer, why))

    def _received(self, sender, message):
        length = message[0] + 1 if message else 0
        self.pass_on(sender, message[1:length], message[length:])

    def _tell_gone(self, gone, name, why):
        """Whoever waits for an answer of that node waits in vain."""
        frame = pack(RESET, EVERY, 0, name, why)
        contacts, gone.contacts = gone.contacts, set()
        for mailbox in contacts:
            mailbox.contacts.discard(gone)
            mailbox.channel.send(frame)

    def _has_room(self, channel):
        waiting = channel.waiting()
        if waiting <= MOST_TOGETHER // 64:
            return True
        return waiting <= MOST_WAITING and sum(one.channel.waiting() for one in self.mailboxes.values()) <= MOST_TOGETHER
