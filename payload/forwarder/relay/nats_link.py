"""This host's connection to a NATS server. A node's mailbox is a subject, on which the sender's name stands behind its own."""
import json
from forwarder.http.dial import Failed
from forwarder.relay import libraries
from forwarder.relay.broker_link import BrokerLink
from forwarder.relay.nats_reader import Reader

MODULES = ("errors", "protocol.command", "protocol.parser")
MAILBOX, INBOX = "p2p", "_INBOX"
# In the place of a node: all of them.
EVERYBODY = "all"
ABSENT = b"NATS/1.0 503"


def token(name):
    """A node's name in a subject, where dots have a meaning."""
    return name.hex()


class NatsLink(BrokerLink):
    def make_reader(self) -> Reader:
        nats = libraries.load("nats", MODULES, self.fleet.libraries)
        self._command = nats.protocol.command
        return Reader(nats)

    async def log_in(self, broker):
        _, told = await self._expect(b"INFO")
        if broker.tls:
            await self.secure(broker)
        elif told.get("tls_required"):
            raise Failed("it requires TLS: its URL has to begin with tls")
        login = {"user": broker.user, "pass": broker.password} if broker.password is not None else {"auth_token": broker.user}
        options = {
            **{"verbose": False, "pedantic": False, "lang": "python", "version": "1", "protocol": 1, "name": self.fleet.settings.node},
            # With these the server says that nobody listens on a subject.
            **{"headers": True, "no_responders": True, "tls_required": broker.tls},
            **{key: value for key, value in login.items() if value is not None},
        }
        own = token(self.fleet.name)
        subjects = ("%s.%s.*" % (MAILBOX, own), "%s.%s.*" % (MAILBOX, EVERYBODY), "%s.%s.>" % (INBOX, own))
        subscriptions = (self._command.sub_cmd(subject, "", 1 + index) for index, subject in enumerate(subjects))
        self.wire.send(b"".join([b"CONNECT %s\r\n" % json.dumps(options).encode(), *subscriptions, b"PING\r\n"]))
        await self._expect(b"PONG")
        self._publish(EVERYBODY, "", self.farewell())

    def send(self, peer, frame):
        if self.problem is None:
            number, count = frame[1:9].hex(), frame[9:13].hex()
            self._publish(token(peer), ".".join((INBOX, token(self.fleet.name), token(peer), number, count)), frame)

    def ping(self):
        self.wire.send(b"PING\r\n")

    def received(self, message):
        word = message[0]
        if word == b"MSG":
            _, subject, head, payload = message
            place, _, *names = subject.decode().split(".")
            if place == MAILBOX:
                self.deliver(bytes.fromhex(names[0]), payload)
            elif head.startswith(ABSENT):
                peer, number, count = (bytes.fromhex(name) for name in names)
                self.refused(peer, int.from_bytes(number, "big"), int.from_bytes(count, "big"))
        elif word == b"PING":
            self.wire.send(b"PONG\r\n")
        elif word == b"-ERR":
            raise ValueError(_words(message[1]))

    def _publish(self, to, reply, frame):
        subject = "%s.%s.%s" % (MAILBOX, to, token(self.fleet.name))
        self.wire.send(self._command.pub_cmd(subject, reply, frame))

    async def _expect(self, wanted):
        """@raises Failed"""
        while True:
            message = await self.answer()
            if message[0] == b"-ERR":
                raise Failed(_words(message[1]))
            if message[0] == wanted:
                return message


def _words(text):
    return "it says %s" % text[:200]
