"""This host's connection to a broker: a program of its own that passes frames on. What all kinds have in common."""
import asyncio, time
from forwarder.config.settings import Way
from forwarder.http.dial import Failed
from forwarder.http.wire import Endless, Wire
from forwarder.relay.reconnecting import ReconnectingLink
from forwarder.relay.stream import EVERY, RESET, pack, unpack


class BrokerLink(ReconnectingLink):
    """
    Subclasses speak the broker's protocol: `make_reader`, `log_in`, `send`, `ping`, `received`. The broker's library
    encodes and parses; the connection is ours, with its proxy, pinned certificate and back-pressure.
    """

    def __init__(self, fleet, relay):
        super().__init__(fleet, relay)
        self.wire = self._broker = self._reader = self._answers = None
        self._heard = 0.0
        self.is_logged_in = False
        # Whether this node closed the last connection, and not the broker or the network.
        self.was_dropped = False

    def make_reader(self) -> object:
        """For a new connection; its `take` turns bytes into messages. @raises Failed where the library is missing"""
        raise NotImplementedError

    async def log_in(self, broker):
        """Makes this node's mailbox, too. @raises Failed"""
        raise NotImplementedError

    def ping(self):
        """Asks for any answer."""
        raise NotImplementedError

    def received(self, message):
        """@raises ValueError where the connection is of no use any more"""
        raise NotImplementedError

    # --- for the carrier and the sweep ---------------------------------------------------

    def is_congested(self):
        return not self.is_logged_in or self.wire.congested

    def sweep(self, silence):
        if self.wire is None:
            return
        quiet = time.monotonic() - self._heard
        if self.fleet.secrets.brokers.get(self.relay) != self._broker:
            self.drop("there is a new address or login")
        elif quiet > silence:
            self.drop("nothing was heard for %g s" % silence)
        elif quiet > silence / 4 and self.is_logged_in:
            self.ping()

    # --- for subclasses ------------------------------------------------------------------

    def drop(self, reason: str) -> None:
        """Closes the connection from this side."""
        self.was_dropped = True
        self.wire.abort(reason)

    async def secure(self, broker):
        """@raises Failed"""
        await self.fleet.dialler.secure(self.wire, broker.name, self.fleet.settings.timeoutSeconds, broker.certificate)

    async def answer(self):
        """The next message while logging in. @raises Failed"""
        message = await self._answers.get()
        if message is None:
            raise Failed("it closed the connection: %s" % self.wire.reason)
        return message

    def deliver(self, sender, frame):
        """
        A frame that the broker has from that node; None: it does not say from whom. Whatever is wrong with it is not this
        connection's fault.
        """
        try:
            name = unpack(frame)[3]
        except ValueError:
            return
        if sender in (None, name):
            self.carrier.received(frame)

    def refused(self, peer, number, count):
        """The broker has nobody for this frame."""
        if number != EVERY:
            self.carrier.refused(peer, number, count, b"the node is not connected to this relay")

    def farewell(self):
        """What tells all other nodes that streams of an earlier connection have ended."""
        return pack(RESET, EVERY, 0, self.fleet.name, b"the node has connected anew")

    # --- inside --------------------------------------------------------------------------

    async def stay(self):
        fleet, seconds = self.fleet, self.fleet.settings.timeoutSeconds
        broker = fleet.secrets.brokers.get(self.relay)
        if broker is None:
            raise Failed("its address is not known on this host")
        reader = self.make_reader()
        # Only brokers that the stack runs have a pinned certificate.
        is_ours = broker.certificate or any(way.host == broker.host for node in fleet.settings.nodes.values() for way in node.ways)
        wire = await fleet.dialler.open(Way("relay" if is_ours else "external broker", broker.host, broker.port, False, None), Wire, seconds)
        self._reader, self._answers = reader, asyncio.Queue()
        self.wire, self._broker, self._heard = wire, broker, time.monotonic()
        self.was_dropped = False
        ended = wire.pump(Endless(), None, tee=self._take)
        ended.add_done_callback(lambda _: self._answers.put_nowait(None))
        try:
            await asyncio.wait_for(self.log_in(broker), seconds)
            self.is_logged_in = True
            self.connected(broker.kind)
            wire.drained = self.carrier.flush
            # What came right behind the login's last answer.
            while not self._answers.empty():
                self._receive(self._answers.get_nowait())
            await ended
            return wire.reason
        except asyncio.TimeoutError:
            raise Failed("no login within %g s" % seconds)
        finally:
            wire.abort("not used any more")
            self.wire, self.is_logged_in = None, False

    def _take(self, data):
        if self.wire is None:
            # Given up already.
            return
        self._heard = time.monotonic()
        try:
            for message in self._reader.take(data):
                if self.is_logged_in:
                    self._receive(message)
                else:
                    self._answers.put_nowait(message)
        except ValueError as mistake:
            self.drop(str(mistake))

    def _receive(self, message):
        if message is not None:
            self.received(message)
