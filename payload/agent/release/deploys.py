"""
Stores the latest deploys and rollbacks that have concerned this host. `fleet rollback` combines the
hosts' records to find the release before, so it needs no access to the stack's state.
Example: After the deploy of B, w1 has a record "from A to B". A rollback reads that it leads to A.
Rules: components/fleet/deploys/README.md
"""

from __future__ import annotations

from agent import state
from agent.journal import say

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import TypedDict

    class Wanted(TypedDict):
        id: str
        commit: str | None

    class Deploy(TypedDict):
        """Lists the fields that the agent uses. components/host/facts/deploys.ts has all."""

        id: str
        action: str
        revision: int
        to: Wanted


MAX_DEPLOYS = 10


def keep(deploy: Deploy | None) -> None:
    """Adds a deploy to the record. Of two with the same ID, the higher revision stays."""
    known = state.load().get("deploys", [])
    if deploy is None or deploy in known:
        return
    ordered = sorted([*known, deploy], key=lambda one: (one["id"], one["revision"]))
    latest = list({one["id"]: one for one in ordered}.values())
    # Many records that concern only workers must not push out the last deploy of the whole fleet.
    if len(latest) > MAX_DEPLOYS and all(one.get("ofWorkers") for one in latest[1:]):
        del latest[1]
    try:
        state.update(deploys=latest[-MAX_DEPLOYS:])
    except OSError as error:
        # A full disk must not prevent a rollback. Other hosts have the record too.
        say("the deploy could not be recorded:", error)


def id_after(deploy: Deploy | None, before: str | None) -> str | None:
    """
    Returns the ID of the deploy to which a new release belongs. `before` is the old release's.
    If both are equal, as when only a Mac's settings have changed, the new release gets no ID,
    because one deploy would otherwise name two releases.
    """
    wanted = deploy["to"]["id"] if deploy else None
    return None if wanted == before else wanted
