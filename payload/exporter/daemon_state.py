"""
Classifies the daemon's state as `fleet status` does. components/fleet/report/state.ts has the same
rules; test/components/fleet/report/daemonCases.ts is run against both.
"""

from __future__ import annotations

from typing import Any

from agent.daemon import health
from exporter.trouble import kind_of

# A daemon need not answer for this long after its start.
START_SECONDS = 60
# This many automatic restarts count as a crash loop.
CRASH_LOOP = 3


def judge(facts: dict[str, Any]) -> tuple[str, str, str]:
    """
    Returns the state, the kind of error and its text; the last two are empty for HEALTHY.

    `facts` has `node`, `port`, `now`, `lastError`, `service` (the supervisor's view), `health` (the
    reply to /health), and `foreign` (the name of another program that holds the port).
    """
    service, reply, error = facts["service"], facts["health"], facts["lastError"]
    if facts["foreign"]:
        return "BLOCKED", "port-taken", f"port {facts['port']} is held by {facts['foreign']}"
    if service["state"] in ("absent", "stopped"):
        return "NOT STARTED", "not-running", service["detail"]
    if service["state"] in ("failed", "restarting"):
        return "CRASHED", kind_of(error) if error else "not-running", error or service["detail"]
    if is_alive(facts["node"], service, reply):
        return "HEALTHY", "", ""
    if service["restarts"] >= CRASH_LOOP and error and not health.accepts(reply):
        return "CRASHED", kind_of(error), error
    age = facts["now"] - (service["startedAt"] or facts["now"])
    is_silent = health.accepts(reply) and reply["status"] == 0
    if service["state"] == "running" and (is_silent or age > START_SECONDS):
        return "NOT ANSWERING", "no-answer", _why_no_answer(reply)
    # Report the last error only after an automatic restart; otherwise it predates this start.
    if service["restarts"] > 0 and error:
        return "STARTING", kind_of(error), error
    return "STARTING", "starting", "has just been started"


def is_alive(node: str, service: dict[str, Any], reply: dict[str, Any] | None) -> bool:
    if service["state"] != "running" or not reply:
        return False
    return bool(reply["status"] == 200 and reply["nodeId"] == node)


def _why_no_answer(reply: dict[str, Any]) -> str:
    if not health.accepts(reply):
        return "the daemon runs, but does not listen"
    return str(reply["error"] or f"answers {reply['status']} as {reply['nodeId'] or 'nobody'}")
