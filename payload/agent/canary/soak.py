"""Runs the soak test: a daemon that has just become healthy must stay up for a given time."""

from __future__ import annotations

import time
from typing import Any, Callable

from agent.canary.request import Request
from agent.daemon import health
from agent.journal import Failed
from agent.machine import inspection
from agent.services import services

SAMPLE_SECONDS = 2


def watch(
    service: Any, spec: Request, seconds: float, sample: Callable[[], float] = lambda: 0
) -> None:
    """
    Raises Failed unless the daemon keeps its PID for `seconds` and then passes a health check.
    `sample` is called periodically, and returns by how many seconds to extend or shorten the test.
    """
    check = spec["health"]
    pid, began = services.recent_fact(service).get("pid"), time.monotonic()
    next_sample = extra = 0.0
    while True:
        elapsed = time.monotonic() - began
        if not pid or inspection.stat_of(pid)[0] is None:
            # Give the service manager a moment to record why the daemon exited.
            time.sleep(0.5)
            error = services.why_ended(service)
            detail = f"; last error: {error}" if error else ""
            raise Failed(f"the daemon ended after {elapsed:.0f} of {seconds} s{detail}")
        if elapsed >= min(next_sample, seconds + extra):
            next_sample, extra = elapsed + SAMPLE_SECONDS, sample()
        if elapsed >= seconds + extra:
            fault = health.fault(service, spec["node"], check["address"], check["port"])
            if fault is None and (service.fact() or {}).get("pid") == pid:
                return
            if elapsed > seconds + extra + check["deadlineSeconds"]:
                raise Failed(f"not healthy after {elapsed:.0f} s: {fault or 'another process'}")
        time.sleep(0.5)
