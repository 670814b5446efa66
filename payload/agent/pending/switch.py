"""
Runs the phases of a pending switch, each under the host's lock.

A run arms or cancels the switch with the phase `pending`. The forwarder starts the same phase
without an action, to check whether the switch is due. If so, the phase `switch` starts in a process
of its own, checks again, and continues as `activate`. A switch is tried only once.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from typing import TYPE_CHECKING, Any, TypedDict, cast

from agent import state
from agent.facts import forwarder_status
from agent.journal import Failed, Run
from agent.network import http_get
from agent.pending import decision, record
from agent.phases import drain
from agent.release import claims, prepared, release, running_jobs
from agent.source import next_source
from agent.system import files, inspection, machine, shell

if TYPE_CHECKING:
    from agent.pending.record import Pending

PING_SECONDS = 15


class Request(TypedDict, total=False):
    """components/busy/request.ts describes the fields."""

    action: str
    spec: dict[str, Any]
    commit: str | None
    code: str
    leader: str
    release: str | None
    needsCommit: bool
    isLeaderDone: bool
    runSeconds: float
    seconds: float


def perform(run: Run, request: Request) -> None:
    """Runs the phase `pending`."""
    actions = {"look": look, "hold": hold, "arm": lambda: arm(request), "cancel": cancel}
    action = request.get("action", "look")
    if action not in actions:
        raise Failed(f"unknown action {action!r}")
    run.more["release"] = release.current() or ""
    run.step("pending switch", actions[action])


def hold() -> None:
    record.remove()
    drain.renew_lease()


def cancel() -> None:
    record.remove()
    drain.end_lease()


def arm(request: Request) -> None:
    if not claims.are_tracked() or "claims" not in forwarder_status.summary():
        raise Failed("its forwarder does not answer, or is outdated")
    if release.current() != request["release"]:
        if release.current() == request["spec"]["digest"]:
            return
        raise Failed("its release has changed during the run")
    last, now = record.load(), time.time()
    if last and last["state"] == "failed":
        raise Failed(f"it has failed during the run: {last['error']}")
    if any(prepared.staged()) and (prepared.fact() or {}).get("digest") != request["code"]:
        raise Failed("other code has been prepared there")
    if request["needsCommit"] and not next_source.is_ready(request["commit"] or ""):
        raise Failed("the commit is not prepared there")
    record.save(
        {
            "spec": request["spec"],
            "commit": request["commit"],
            "code": request["code"],
            "leader": request["leader"],
            "release": release.current(),
            "staged": prepared.staged(),
            "isLeaderDone": request["isLeaderDone"],
            "runBeganAt": now - request["runSeconds"],
            "armedAt": now,
            "expiresAt": now + request["seconds"],
            "state": "job",
            "since": now,
            "error": None,
        }
    )
    drain.renew_lease(now + request["seconds"])
    files.write(record.MARKER, b"")


def look() -> None:
    if due() is None:
        return
    # The system's folders may have no Python.
    path = f"PATH={shell.PATH}:{os.path.dirname(sys.executable)}"
    # The switch and its guard have to outlive the forwarder, whose processes end with it.
    command = ["/usr/bin/env", path, "/bin/sh", f"{sys.argv[0]}/start.sh", "switch"]
    if inspection.init() == "systemd":
        shell.must(["systemd-run", "--quiet", "--collect", "--property=KillMode=process", *command])
    else:
        subprocess.Popen(
            command, stdin=subprocess.DEVNULL, env=shell.environment(), start_new_session=True
        )


def due() -> Pending | None:
    """Brings the state and the drain up to date, and returns the switch if it may begin now."""
    pending = record.load()
    if pending is None:
        files.remove_tree(record.MARKER)
    elif pending["state"] == "switching":
        record.enter(pending, "failed", "the switch was interrupted")
    elif pending["state"] not in record.ENDED:
        seen = observe(pending)
        record.enter(pending, decision.state_of(pending, seen))
        if decision.drains(pending, seen.now, drain.has_lease()):
            drain.renew_lease(pending["expiresAt"])
        else:
            drain.end_lease()
        return pending if decision.is_due(pending, seen) else None
    return None


def observe(pending: Pending) -> decision.Observed:
    now, leader, daemon = time.time(), ping_leader(), running_jobs.find_daemon()
    return decision.Observed(
        now=now,
        is_as_armed=is_as_armed(pending),
        is_out_of_service=daemon is None or drain.fact() is not None,
        leader=leader,
        has_job=bool(running_jobs.training() or running_jobs.claimed_job()),
        awaits_report=bool(daemon and claims.in_progress(claims.read(), daemon[0])),
        is_transferring=running_jobs.is_transferring(),
    )


def is_as_armed(pending: Pending) -> bool:
    """Tells whether `activate` would install just what was confirmed, whatever has run since."""
    spec, secrets = pending["spec"], state.load()["secrets"]
    return (
        claims.are_tracked()
        and (release.current(), prepared.staged()) == (pending["release"], pending["staged"])
        and spec["release"]["secrets"].keys() <= secrets.keys()
        and not machine.is_copy(spec["node"])
    )


def ping_leader() -> decision.Ping | None:
    try:
        leader = forwarder_status.summary()["leader"]
        status, body = http_get.get(leader["address"], leader["port"], "/.p2p/ping", PING_SECONDS)
        return cast(decision.Ping, dict(json.loads(body))) if status == 200 else None
    except (KeyError, OSError, TypeError, ValueError):
        return None


def begin(run: Run) -> dict[str, Any] | None:
    """Turns the phase `switch` into `activate`, and returns its input, if the switch is due."""
    pending = due()
    if pending is None:
        return None
    record.enter(pending, "switching")
    run.phase, run.node = "activate", pending["spec"]["node"]
    return pending["spec"]


def settle(run: Run, is_unattended: bool) -> None:
    """Updates the pending switch after a phase `activate` or `rollback`."""
    pending = record.load() if is_unattended else None
    if pending and run.outcome == "deferred":
        record.enter(pending, "job")
    elif pending and run.error:
        # If only a service has failed, the host has kept the new release.
        pending["release"] = release.current()
        record.enter(pending, "failed", run.error)
    elif run.outcome != "deferred" or run.phase == "rollback":
        cancel()
