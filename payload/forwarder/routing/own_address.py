"""Serves this node's own loopback address, which local programs find in the daemon's inventory."""

from __future__ import annotations

from typing import Any

from forwarder.auth.admission import Member
from forwarder.http.exchange import Exchange
from forwarder.http.http1 import Request
from forwarder.http.request_server import RequestServer
from forwarder.http.wire import Wire


class OwnAddress(RequestServer):
    """Treats a local request like one from a peer with this node's role, with no extra rights."""

    title = "request to this node"

    def __init__(self, fleet: Any) -> None:
        super().__init__(fleet, fleet.outbound)

    async def answer(self, wire: Wire, request: Request) -> bool:
        fleet, settings = self.fleet, self.fleet.settings
        node = settings.nodes[settings.node]
        exchange = Exchange(wire, request, settings.stallSeconds, settings.answerSeconds)
        sender = Member(node.name, node.number, node.listing.role)
        return bool(await fleet.door.serve(exchange, sender))
