"""Reports deleted logs of a container's supervisords as drift, and repairs it without a restart."""

from __future__ import annotations

import os
import time

from agent.journal import Failed, clipped, warn
from agent.machine import image_supervisord, inspection
from agent.services.service_own import CONF, Own
from agent.services.service_supervisord import Supervisord
from agent.services.supervisord_logs import Logs

REOPEN_SECONDS = 10


def supervisords(init: str) -> list[tuple[Supervisord, bool]]:
    """
    Returns each supervisord, and whether we may ask it to reopen its logs. The image's counts even
    if it runs nothing of ours, because the container may not start without it.
    """
    if init in ("systemd", "launchd"):
        return []
    found: list[tuple[Supervisord, bool]] = [(Own(), True)] if os.path.exists(CONF) else []
    image = Supervisord()
    if image.conf:
        is_used = init == "supervisord" and image_supervisord.takes_commands(image.conf, image.argv)
        found.append((image, is_used))
    return found


def listed(paths: list[str]) -> str:
    return clipped(paths[0], 200) + (f" and {len(paths) - 1} more" if len(paths) > 1 else "")


def drift(what: str, want: str, found: str) -> dict[str, str]:
    return {"name": "logs", "part": "logs", "what": what, "want": want, "is": found}


def changes(init: str) -> list[dict[str, str]]:
    found = []
    for supervisord, may_reopen in supervisords(init):
        logs = Logs(supervisord.conf)
        folders, deleted = logs.missing_folders(), logs.deleted() if may_reopen else []
        if folders:
            gone = drift("log folders", "present", f"supervisord lacks {listed(folders)}")
            found.append(dict(gone, startFile="gone"))
        if deleted:
            found.append(drift("logs", "present", f"deleted while open: {listed(deleted)}"))
    return found


def reopen(supervisord: Supervisord, logs: Logs) -> None:
    """
    Sends SIGUSR2, which makes supervisord reopen all logs. It ends if it cannot open one, and with
    it a container in which it is process 1. So everything that could fail is tried first.
    """
    import signal

    supervisord.check()
    for path in logs.deleted():
        os.close(os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644))
    # The signal would end a wrapper that has the same words in its command line.
    pid = supervisord.command("pid", timeout=20).strip().rpartition("\n")[2]
    if pid not in map(str, logs.pids):
        raise Failed(f"supervisord ({supervisord.conf}) reports the unknown pid {pid}")
    os.kill(int(pid), signal.SIGUSR2)
    end = time.monotonic() + REOPEN_SECONDS
    while (left := logs.deleted()) and time.monotonic() < end:
        time.sleep(0.1)
    if left:
        warn(f"supervisord has not reopened its deleted log {listed(left)}")


def repair() -> tuple[str, str] | None:
    repaired = []
    for supervisord, may_reopen in supervisords(inspection.init()):
        logs = Logs(supervisord.conf)
        repaired += logs.make_folders()
        deleted = logs.deleted() if may_reopen else []
        if deleted:
            reopen(supervisord, logs)
            repaired += deleted
    return ("deleted", ", ".join(repaired)) if repaired else None
