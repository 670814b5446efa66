"""
Keeps the fleet's latest deploys and rollbacks, as far as they have concerned this host.
`fleet rollback` puts the hosts' records together. components/host/facts/deploys.ts has the fields.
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
        """Lists the fields that the agent uses. It passes the others on unchanged."""

        id: str
        action: str
        revision: int
        to: Wanted


MAX_DEPLOYS = 10


def keep(deploy: Deploy | None) -> None:
    known = state.load().get("deploys", [])
    if deploy is None or deploy in known:
        return
    ordered = sorted([*known, deploy], key=lambda one: (one["id"], one["revision"]))
    latest = list({one["id"]: one for one in ordered}.values())
    # Rollbacks of trials must not push out the voters' last deploy.
    if len(latest) > MAX_DEPLOYS and all(one.get("ofWorkers") for one in latest[1:]):
        del latest[1]
    try:
        state.update(deploys=latest[-MAX_DEPLOYS:])
    except OSError as error:
        # A full disk must not prevent a rollback. Other hosts have the record too.
        say("the deploy could not be recorded:", error)


def id_after(deploy: Deploy | None, before: str | None) -> str | None:
    """
    Returns the ID of the deploy to which a new release belongs. A second release under the same ID
    belongs to none that the run knew of, as when only a Mac's settings have changed.
    """
    wanted = deploy["to"]["id"] if deploy else None
    return None if wanted == before else wanted
