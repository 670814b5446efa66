"""Sends the forwarder's own requests to the leader's work queue."""

from __future__ import annotations

from typing import Any, Callable, TypedDict, cast

from forwarder.auth.daemon_token import HEADERS
from forwarder.http.request_server import RequestServer
from forwarder.leader import leader_record
from forwarder.routing import own_request
from forwarder.routing.own_request import Answer, NoAnswer

# The timeout is long, because the leader's handler may wait for its queue's lock.
TIMEOUT = 60.0


class ClaimedJob(TypedDict, total=False):
    work_id: str
    claimed_by: str
    attempts: int
    max_attempts: int


class LeaderQueue:
    """Finds and asks the leader. `server_of` returns the local proxy for a node, if known."""

    def __init__(self, fleet: Any, server_of: Callable[[str], RequestServer | None]) -> None:
        self._fleet = fleet
        self._server_of = server_of

    def leader(self) -> str:
        """Returns the name of the leader that does the work, which is empty if none is known."""
        record = leader_record.load(self._fleet.state)
        assigned = (record.acting or record.leader) if record else self._fleet.settings.leader
        return str(assigned.node) if assigned else ""

    def credentials(self, lines: list[bytes]) -> list[str]:
        """Returns those of the daemon's headers that a later request in its name needs."""
        if self._fleet.daemon_token.named is not None:
            return []
        return [one.decode("latin-1") for one in lines if one.split(b":")[0].lower() in HEADERS]

    async def send(self, node: str, first: bytes, lines: list[bytes], body: bytes = b"") -> Answer:
        server = self._server_of(node)
        if server is None:
            raise NoAnswer("it is not in the list of nodes")
        return await own_request.request(server, first, lines, body, TIMEOUT)

    async def running(self, leader: str, lines: list[bytes]) -> list[ClaimedJob]:
        """Returns the jobs that nodes have claimed. Raises NoAnswer."""
        queue = await self.send(leader, b"GET /work/status", lines)
        if queue.status != 200 or not isinstance(queue.fields.get("running"), list):
            raise NoAnswer(queue.describe())
        if queue.fields.get("is_leader") is False:
            raise NoAnswer("its daemon does not lead yet")
        return [cast(ClaimedJob, job) for job in queue.fields["running"] if isinstance(job, dict)]
