"""
Does the forwarder's part of a pending switch: on a worker it starts the agent at intervals, and on
the leader it says which release runs. The agent decides everything (agent/pending/).
"""

from __future__ import annotations

import asyncio
import contextlib
import glob
import os
import sys
import time
from subprocess import DEVNULL, PIPE
from typing import Any

from forwarder.config.watch import stamp
from forwarder.jobs.drain import PENDING
from forwarder.leader.leader_record import read_json

# The agent is started less often while the daemon still waits for a job.
IDLE_SECONDS, BUSY_SECONDS = 10.0, 45.0
# Workers do not follow a leader that has refused this many claims in a row, of hosts it knew.
MAX_REFUSALS = 3
SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


class PendingSwitch:
    """`folder` is the forwarder's own, beside which the agent keeps its files."""

    def __init__(self, fleet: Any, folder: str) -> None:
        self._fleet, self._folder, self._base = fleet, folder, os.path.dirname(folder)
        self._looked_at = float("-inf")
        self._release_stamp: object = None
        self._commit: str | None = None

    async def look(self) -> None:
        fleet = self._fleet
        is_idle = fleet.drain.is_on() and not any(one.is_awaited for one in fleet.claims.all())
        if time.monotonic() - self._looked_at < (IDLE_SECONDS if is_idle else BUSY_SECONDS):
            return
        if not os.path.exists(f"{self._folder}/drain/{PENDING}"):
            return
        self._looked_at = time.monotonic()
        # An image's only Python may be conda's. Our other variables stay behind, because they would
        # make the agent's children look like a part of this service.
        environment = {"PATH": f"{SYSTEM_PATH}:{os.path.dirname(os.path.realpath(sys.executable))}"}
        # A host has one agent, in a folder that is named by its digest.
        for start in glob.glob(f"{self._base}/agent/{'[0-9a-f]' * 16}/start.sh")[:1]:
            agent = await asyncio.create_subprocess_exec(
                "sh", start, "pending", stdin=DEVNULL, stdout=PIPE, env=environment
            )
            verdict = (await agent.communicate())[0].decode(errors="replace")
            if '"ok":true' not in verdict:
                fleet.say(f"the pending switch could not be checked: {verdict.strip()}")

    def leader_address(self) -> dict[str, object] | None:
        """Says where the agent can ping the leader. Returns None unless another node leads."""
        fleet = self._fleet
        peer = fleet.settings and fleet.state and fleet.peers.get(fleet.queue.leader())
        if not peer:
            return None
        return {"node": peer.node.name, "address": peer.node.loopback, "port": peer.node.port}

    def for_ping(self) -> dict[str, object]:
        """Returns the fields to add to the leader's ping response."""
        settings = self._fleet.settings
        leads = settings.leader and settings.leader.node == settings.node
        if not (leads and settings.release_file):
            return {}
        refusals = self._fleet.activity.refusals_of_served_peers()
        is_switching = os.path.exists(f"{self._base}/switch/journal.json")
        release: dict[str, object] = {
            "commit": self._commit_in(settings.release_file),
            "isInDoubt": is_switching or refusals >= MAX_REFUSALS,
        }
        for event in ("switch", "rollback"):
            with contextlib.suppress(OSError):
                at = os.stat(f"{self._folder}/last-{event}").st_mtime
                release[f"{event}AgeSeconds"] = time.time() - at
        with contextlib.suppress(OSError, ValueError), open(f"{self._folder}/last-switch") as file:
            if deploy := file.read(64):
                release["deploy"] = deploy
        return {"release": release}

    def _commit_in(self, path: str) -> str | None:
        if stamp(path) != self._release_stamp:
            self._release_stamp, self._commit = stamp(path), None
            release: Any = read_json(path)
            with contextlib.suppress(KeyError, TypeError):
                self._commit = release["launch"]["environment"]["RINGRIFT_BUILD_VERSION"]
        return self._commit
