"""
Judges the daemon's state in the words of `fleet status`. components/fleet/report/state.ts has the
same rules; test/components/fleet/report/daemonCases.ts is run against both.
"""

from __future__ import annotations

from typing import Any

from agent.release import health
from exporter.trouble import kind_of

# A daemon need not answer for this long after its start.
START_SECONDS = 60
# From this number of automatic restarts on, a daemon crashes again and again.
CRASH_LOOP = 3


def judge(seen: dict[str, Any]) -> tuple[str, str, str]:
    """
    Returns the state, the kind of error and its text; the last two are empty for HEALTHY.

    `seen` has `node`, `port`, `now`, the facts `service` and `health`, `lastError`, and `foreign`:
    the name of another program that holds the port.
    """
    service, said, error = seen["service"], seen["health"], seen["lastError"]
    if seen["foreign"]:
        return "BLOCKED", "port-taken", f"port {seen['port']} is held by {seen['foreign']}"
    if service["state"] in ("absent", "stopped"):
        return "NOT STARTED", "not-running", service["detail"]
    if service["state"] in ("failed", "restarting"):
        return "CRASHED", kind_of(error) if error else "not-running", error or service["detail"]
    if is_alive(seen["node"], service, said):
        return "HEALTHY", "", ""
    if service["restarts"] >= CRASH_LOOP and error and not health.accepts(said):
        return "CRASHED", kind_of(error), error
    age = seen["now"] - (service["startedAt"] or seen["now"])
    is_silent = health.accepts(said) and said["status"] == 0
    if service["state"] == "running" and (is_silent or age > START_SECONDS):
        return "NOT ANSWERING", "no-answer", _why_no_answer(said)
    # An error from before a start by hand or by `up` says nothing about this start.
    if service["restarts"] > 0 and error:
        return "STARTING", kind_of(error), error
    return "STARTING", "starting", "has just been started"


def is_alive(node: str, service: dict[str, Any], said: dict[str, Any] | None) -> bool:
    if service["state"] != "running" or not said:
        return False
    return bool(said["status"] == 200 and said["nodeId"] == node)


def _why_no_answer(said: dict[str, Any]) -> str:
    if not health.accepts(said):
        return "the daemon runs, but does not listen"
    return str(said["error"] or f"answers {said['status']} as {said['nodeId'] or 'nobody'}")
