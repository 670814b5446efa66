"""This host's connection to a relay: another node's forwarder, or its own."""
import asyncio
from forwarder.auth.answers import has_answer_line
from forwarder.http.dial import Failed
from forwarder.http.http1 import read_response
from forwarder.http.websocket import Channel, accept_key, new_key
from forwarder.http.wire import Gone
from forwarder.relay.carrier import Carrier
from forwarder.relay.reconnecting import ReconnectingLink
from forwarder.relay.relay_hub import MAILBOX, address
from forwarder.routing.ping import own_get


class NodeLink(ReconnectingLink):
    """To the forwarder of another node, over any path that leads there."""

    def __init__(self, fleet, relay):
        super().__init__(fleet, relay)
        self._channel = None

    def is_congested(self):
        return self.problem is not None or self._channel.is_congested()

    def send(self, peer, frame):
        if self.problem is None:
            self._channel.send(address(peer, frame))

    def sweep(self, silence):
        if self._channel is not None:
            # If the probes have lost its path too, another path is tried sooner.
            peer = self.fleet.peers.get(self.relay)
            is_doubtful = peer and self.path and not peer.may_work(self.path) and peer.choice.spare()
            self._channel.check(silence * 0.4 if is_doubtful else silence)

    def end(self, reason):
        self._channel = None
        super().end(reason)

    async def stay(self):
        peer, failures = self.fleet.peers.get(self.relay), []
        if peer is None:
            raise Failed("%s is not among the fleet's nodes" % self.relay)
        for path in peer.choice.order():
            route = peer.routes.get(path.key)
            # A relay that is only reached through another one would be lost with it.
            if route is None or route.way.relay:
                continue
            try:
                upgraded = await self._upgrade(route)
            except Failed as failure:
                failures.append("%s: %s" % (path.key, failure))
                continue
            return await self._serve(path.key, upgraded)
        raise Failed("; ".join(failures) or "no path leads to %s" % self.relay)

    async def _upgrade(self, route):
        """A wire on which messages follow. @raises Failed"""
        seconds = self.fleet.settings.timeoutSeconds
        upstream, _ = await route.pool.take(True)
        token = new_key()
        lines = [b"Connection: Upgrade", b"Upgrade: websocket", b"Sec-WebSocket-Version: 13", b"Sec-WebSocket-Key: " + token]
        try:
            upstream.send(own_get(route, MAILBOX, lines))
            head = await asyncio.wait_for(upstream.head(), seconds)
            response = read_response(head) if head else None
            if response is None or response.status != 101:
                raise Failed("it takes no mailboxes: %s" % ("answered %d" % response.status if response else upstream.reason))
            if response.value(b"sec-websocket-accept") != accept_key(token):
                raise Failed("it does not support WebSocket")
        except asyncio.TimeoutError:
            upstream.abort("no answer in time")
            raise Failed("no answer within %g s" % seconds)
        except (Gone, ValueError, OverflowError) as error:
            upstream.abort("out of step")
            raise Failed("no mailbox: %s" % error)
        except BaseException:
            upstream.abort("no mailbox")
            raise
        return upstream

    async def _serve(self, key, wire):
        def take(message):
            if self.problem is None:
                self.carrier.received(message)
            elif not has_answer_line(read_response(message)):
                raise ValueError("%s did not confirm the mailbox" % self.relay)
            else:
                self.connected(key)

        self._channel = channel = Channel(wire, True, take, self.carrier.flush)
        await channel.run()
        return channel.reason


class OwnLink:
    """To the relay that this very forwarder is."""

    problem, path = None, "itself"

    def __init__(self, fleet, relay):
        self.fleet, self.relay = fleet, relay
        self.carrier = Carrier(fleet.name, self, fleet.door.make)
        self._channel = OwnChannel(self.carrier)

    async def run(self):
        self.fleet.hub.enter(self.fleet.name, self._channel)

    def is_congested(self):
        return False

    def send(self, peer, frame):
        self.fleet.hub.pass_on(self.fleet.name, peer, frame)

    def sweep(self, silence):
        """There is no connection that could fall silent."""

    def stop(self):
        self.fleet.hub.leave(self.fleet.name, self._channel)
        self.carrier.lose(self._channel.reason)


class OwnChannel:
    """What a `Channel` is for other nodes."""

    reason = "not used any more"

    def __init__(self, carrier):
        self.send = carrier.received

    def waiting(self):
        return 0

    def check(self, silence):
        """It is always there."""

    def close(self, reason):
        """Nobody else connects in this node's name."""
