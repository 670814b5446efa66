"""
Stores the switch that a busy worker is to make after its job, in a file that only root can read. A
second file, the marker, exists while the switch can still happen, and makes the forwarder start the
agent regularly.
Example: w1's training outlasts the switch's 12 hours. The marker and the drain are removed, and the
record stays so that `fleet status` can say that the switch has expired.
Rules: components/features/busy/README.md
"""

from __future__ import annotations

import contextlib
import json
import os
import time

from agent.jobs import drain
from agent.journal import clipped_middle
from agent.network import forwarder_status
from agent.paths import STATE
from agent.release import release
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, TypedDict

    class Withdrawn(TypedDict):
        commit: str | None

    class Pending(TypedDict):
        # This is the input of `activate`, or of `rollback` if the next key is set.
        spec: dict[str, Any]
        # A rollback returns to this release. It is empty if the host needs a run instead.
        returnsTo: str | None
        commit: str | None
        # This is the ID of the deploy that has the release.
        deploy: str | None
        # A deploy whose ID is later than this one replaces the switch.
        lastDeploy: str | None
        # The fleet has been rolled back to the release, so the leader's own rollback is no veto.
        isWayBack: bool
        # This is the release in use, if the fleet has been rolled back from it.
        withdrawn: Withdrawn | None
        # The leader's last answer holds the switch in this state, and has done so since that time.
        veto: str | None
        vetoedAt: float
        # The leader's daemon has not answered since this time.
        silentSince: float | None
        code: str  # This digest also covers the interpreter and the requirements.
        leader: str
        # The run left this release in use, and this commit and venv prepared.
        release: str | None
        staged: list[str]
        # The leader had the run's release already, so any switch there belongs to a later run.
        isLeaderDone: bool
        runBeganAt: float
        armedAt: float
        expiresAt: float
        state: str  # components/host/facts/pending.ts lists the states.
        since: float
        error: str | None


FILE = STATE + "/pending-switch.json"
MARKER = drain.PENDING
ENDED = ("expired", "outdated", "failed")
# A switch that an older agent has armed lacks these keys.
DEFAULTS: dict[str, object] = {
    "returnsTo": None,
    "deploy": None,
    "lastDeploy": None,
    "isWayBack": False,
    "withdrawn": None,
    "vetoedAt": 0,
    "silentSince": None,
}


def load() -> Pending | None:
    try:
        pending: Pending = json.loads(files.text_of(FILE))
        # An older agent has noted a veto only as the state.
        veto = pending["state"] if pending.get("state") == "leader-differs" else None
        pending = {**DEFAULTS, "veto": veto, **pending}  # type: ignore[typeddict-item]
        # An older agent ignores a rollback's record, because that has no digest in its `spec`.
        return pending if is_rollback(pending) or pending["spec"]["digest"] else None
    except (AttributeError, KeyError, TypeError, ValueError):
        return None


def is_rollback(pending: Pending) -> bool:
    return pending["returnsTo"] is not None


def save(pending: Pending) -> None:
    files.write(FILE, json.dumps(pending).encode(), 0o600)


def stays_on_withdrawn_code(pending: Pending) -> bool:
    """Tells whether a switch away from withdrawn code has not happened."""
    has_target = pending["returnsTo"] != ""
    return bool(pending["withdrawn"]) and has_target and pending["release"] == release.current()


def enter(pending: Pending, state: str, error: str | None = None) -> None:
    """Records a new state. A switch that has ended is kept only so that status can show it."""
    if state in ("outdated", "failed") and stays_on_withdrawn_code(pending):
        # The switch is over, but no job may begin here until a run comes.
        pending.update({"returnsTo": "", "isWayBack": True, "veto": None, "state": state})
        state = "run-awaited"
        drain.renew_lease(pending["expiresAt"])
    if state in ENDED:
        drain.end_lease()
        files.remove_tree(MARKER)
    elif os.path.exists(MARKER) and files.text_of(MARKER) != state:
        files.write(MARKER, state.encode())
    if state != pending["state"]:
        error = error and clipped_middle(error, 300)
        pending.update({"state": state, "since": time.time(), "error": error})
        save(pending)


def remove() -> None:
    files.remove_tree(FILE)
    files.remove_tree(MARKER)


def announce(event: str, deploy: str = "") -> None:
    """Records a switch or a rollback for the forwarder. On the leader, pings report its time."""
    with contextlib.suppress(OSError):
        files.write(f"{forwarder_status.FOLDER}/last-{event}", deploy.encode())


def fact() -> dict[str, object] | None:
    """Describes the switch for a probe, unless the host has got another release since."""
    pending = load()
    if pending is None:
        return None
    state, left = pending["state"], pending["expiresAt"] - time.time()
    if state != "switching" and pending["release"] != release.current():
        return None
    if state not in ENDED and (left <= 0 or not os.path.exists(MARKER)):
        state = "expired" if left <= 0 else "outdated"
    return {
        "digest": pending["spec"].get("digest") or pending["returnsTo"],
        **({"isRollback": True} if is_rollback(pending) else {}),
        **({"keepsRelease": True} if pending["spec"].get("keepsRelease") else {}),
        **({"deploy": pending["deploy"]} if pending["deploy"] else {}),
        "commit": pending["commit"],
        "code": pending["code"],
        "state": state,
        "error": pending["error"],
        "secondsLeft": max(0, int(left)),
    }
