"""
Ensures that exactly one supervisord manages a service. A container may have two: its image's, and
one that p2p-fleet starts (`Own`). Processes may also outlive a supervisord that was killed.
"""

from __future__ import annotations

import os

from agent import state
from agent.machine import inspection
from agent.services.service_own import Own
from agent.services.service_supervisord import STOP_TIMEOUT, Supervisord
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def remove_from_own(own: Own) -> None:
    own.remove_program()
    if not os.listdir(os.path.dirname(own.path)):
        own.shut_down()


def remove_from_image(service: Own) -> None:
    """Removes a service from the image's supervisord, even if that is stopped or reconfigured."""
    image = Supervisord(service.name)
    for path in list(state.load()["originals"]):
        if service.name not in path or f"\n[program:{service.name}]\n" not in files.text_of(path):
            continue
        # Keep the program's file unless a start script starts our supervisord at boot instead.
        if service.boot:
            files.put_back(path)
        if image.conf:
            image.call("stop", service.name, timeout=STOP_TIMEOUT)
            image.call("remove", service.name, timeout=STOP_TIMEOUT)


def reclaim(service: Any) -> None:
    """
    Removes a service from the other supervisord and kills its stray processes, before a stop or a
    start. Raises Failed, before killing anything, if the service could not be started again.
    """
    if service.manager in ("systemd", "launchd"):
        return
    own = Own(name=service.name)
    if service.manager == "own":
        remove_from_image(service)
    elif os.path.exists(own.path):
        service.check()
        remove_from_own(own)
    elif service.strays():
        service.check()
    service.end_strays()


def alterations(service: Any, holders: list[int | None]) -> list[dict[str, str]]:
    """Reports drift if a daemon among the processes that hold its port has no supervisor."""
    daemons = [pid for pid in holders if pid and inspection.is_daemon(inspection.argv_of(pid))]
    if service.manager in ("systemd", "launchd") or all(map(service.supervises, daemons)):
        return []
    return [
        {
            "what": "process",
            "want": "supervised",
            "is": "has outlived its supervisord",
            "fault": "unsupervised",
        }
    ]
