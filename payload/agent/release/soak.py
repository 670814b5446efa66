"""Watches a daemon that has just become healthy."""

from __future__ import annotations

import time

from agent.journal import Failed
from agent.release import health
from agent.services import services
from agent.system import inspection

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def watch(service: Any, spec: dict[str, Any], seconds: float) -> None:
    """Raises Failed unless the same process runs for `seconds` and then answers, however slowly."""
    where = spec["health"]
    pid, began = (service.fact() or {}).get("pid"), time.monotonic()
    while True:
        elapsed = time.monotonic() - began
        if not pid or inspection.stat_of(pid)[0] is None:
            # Its manager needs a moment to record how it ended.
            time.sleep(0.5)
            error = services.why_ended(service)
            detail = f"; last error: {error}" if error else ""
            raise Failed(f"the daemon ended after {elapsed:.0f} of {seconds} s{detail}")
        if elapsed >= seconds:
            fault = health.fault(service, spec["node"], where["address"], where["port"])
            if fault is None and (service.fact() or {}).get("pid") == pid:
                return
            if elapsed > seconds + where["deadlineSeconds"]:
                raise Failed(f"not healthy after {elapsed:.0f} s: {fault or 'another process'}")
        time.sleep(0.5)
