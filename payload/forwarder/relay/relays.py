"""All relays that this host is connected to: its own mailboxes, and those over which it reaches others."""
import asyncio, time
from forwarder.http.connection_limit import LATE
from forwarder.http.dial import Failed
from forwarder.relay.nats_link import NatsLink
from forwarder.relay.rabbitmq_link import RabbitLink
from forwarder.relay.redis_link import RedisLink
from forwarder.relay.relay_link import NodeLink, OwnLink

BROKERS = {"nats": NatsLink, "redis": RedisLink, "rabbitmq": RabbitLink}


class Relays:
    def __init__(self, fleet):
        self.fleet = fleet
        self.links, self._tasks = {}, {}
        self._swept = time.monotonic()

    def arrange(self):
        """New settings: what is wanted still stays connected."""
        fleet, wanted = self.fleet, self.fleet.settings.relays
        for relay, link in list(self.links.items()):
            if relay not in wanted or link.carrier.name != fleet.name or not isinstance(link, self._kind(relay)):
                self._tasks.pop(relay).cancel()
                self.links.pop(relay).stop()
        for relay in wanted:
            if relay not in self.links:
                link = self.links[relay] = self._kind(relay)(fleet, relay)
                self._tasks[relay] = fleet.spawn(link.run())

    def _kind(self, relay):
        settings = self.fleet.settings
        broker = settings.brokers.get(relay)
        return BROKERS[broker] if broker else OwnLink if relay == settings.node else NodeLink

    async def open(self, relay, peer, make, seconds):
        """A wire to a node's forwarder. @raises Failed"""
        link = self.links.get(relay)
        if link is None or link.problem is not None:
            raise Failed("no connection to the relay: %s" % (link.problem if link else "not used any more"))
        try:
            return await asyncio.wait_for(link.carrier.open(peer.encode(), make), seconds)
        except asyncio.TimeoutError:
            raise Failed("no connection within %g s" % seconds)

    def sweep(self):
        """Drops connections on which nobody speaks any more. To be called every second."""
        now, before = time.monotonic(), self._swept
        self._swept, silence = now, self.fleet.settings.silenceSeconds
        if now - before > LATE:
            # This process was kept from running: what has come meanwhile is read first.
            return
        for link in self.links.values():
            link.sweep(silence)
        self.fleet.hub.sweep(silence)

    def mailboxes(self):
        """Where others reach this node: None for a relay that it is connected to, else why not."""
        settings = self.fleet.settings
        own = settings.nodes[settings.node].relays if settings else ()
        return {relay: self.links[relay].problem for relay in own if relay in self.links}
