"""Connections that bring requests: from this host's daemon, from other forwarders, and to the state pages."""
from forwarder.http.exchange import error
from forwarder.http.http1 import Malformed, read_request
from forwarder.http.wire import Gone, Wire


class RequestServer:
    """Reads one request after the other from each connection; subclasses answer them. `connections` limits how many there are."""

    # What a failure is reported under.
    title = "request"

    def __init__(self, fleet, connections):
        self.fleet, self.connections = fleet, connections

    def make(self):
        return Wire(opened=self._opened, closed=self.connections.leave)

    # --- what subclasses do -------------------------------------------------------------

    async def answer(self, wire, request):
        """True when the connection may bring another request."""
        raise NotImplementedError

    async def next_head(self, wire):
        """The next request's head; None where there is none."""
        wire.patience = self.fleet.settings.idleSeconds
        return await wire.head()

    def turn_away(self, wire):
        """There is no room for another connection."""
        wire.abort("no room")

    def refuse(self, wire, status, mistake):
        """What came is no request."""
        error(wire, status, str(mistake))
        wire.linger()

    def ended(self, wire: Wire) -> None:
        """Is called when a connection brings no further request. It may still linger."""

    # --- inside -------------------------------------------------------------------------

    def _opened(self, wire):
        if self.connections.enter(wire):
            self.fleet.spawn(self._serve(wire))
        else:
            self.turn_away(wire)

    async def _serve(self, wire):
        try:
            while True:
                self.connections.busy(wire, False)
                head = await self.next_head(wire)
                if head is None:
                    wire.close()
                    return
                self.connections.busy(wire, True)
                if not await self.answer(wire, read_request(head)):
                    wire.linger()
                    return
        except Malformed as mistake:
            self.refuse(wire, mistake.status, mistake)
        except OverflowError as mistake:
            self.refuse(wire, 431, mistake)
        except (Gone, ValueError) as ended:
            wire.abort(str(ended))
        except Exception as failure:  # A mistake of ours costs one connection, not the process.
            self.fleet.say("%s: %s: %s" % (self.title, type(failure).__name__, failure))
            wire.abort("failed")
        finally:
            self.ended(wire)
