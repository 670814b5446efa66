"""Stops an old daemon, and brings it back with its managers and settings. Data stays as it is."""

from __future__ import annotations

import time

from agent import state
from agent.journal import Failed, Run
from agent.network import firewall, transfers
from agent.paths import CURRENT
from agent.release import health
from agent.services import services, support
from agent.source import doubled
from agent.system import contents, files
from agent.takeover import competitors, ownership, succession

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# components/fleet/takeover/succession.ts has the same name.
OLD_DAEMON = "old daemon"


def stop_old(content: dict[str, Any], old: dict[str, Any] | None) -> tuple[str, str] | None:
    """Disables the old managers, and gives the old daemon's files to the user of our release."""
    if old and not state.load()["good"]:
        state.update(oldDaemon=old)
    result: tuple[str, str] | None = competitors.take_over()
    if old:
        ownership.give_data(content["launch"]["workingDirectory"], content["user"], old["user"])
    return result


def start_old(our_user: str) -> tuple[str, str] | None:
    """Gives the old daemon the files that ours has made, and enables its managers."""
    old = state.load().get("oldDaemon")
    if old and not old["user"].isdigit():
        ownership.give_data(old["folder"], old["user"], our_user)
    result: tuple[str, str] | None = competitors.give_back()
    return result


def undo_takeover(run: Run, content: dict[str, Any]) -> None:
    """Removes what the old daemon would notice, and starts it. The venv and the tailnet stay."""
    for service in services.here():
        run.step(service.manager, service.remove)
    files.remove_tree(CURRENT)
    support.remove_all(run, only=lambda spec: not spec.get("cutsOff"))
    run.step("firewall", firewall.remove)
    run.step("transfers", transfers.converge, None)
    run.step("doubled folder", doubled.remove)
    settings = [one["path"] for one in content["files"]]
    for path in state.load()["originals"]:
        if path in settings or path.startswith(content["launch"]["workingDirectory"] + "/"):
            run.step(path, contents.put_back, path)
    run.step("old managers back", start_old, content["user"])


def wait_for_old(where: dict[str, Any]) -> None:
    """Waits until an old daemon answers, whatever it calls itself."""
    end = time.monotonic() + where["deadlineSeconds"]
    while not (
        health.get(where["address"], where["port"], "/health", 5)[0] and succession.first_daemon()
    ):
        if time.monotonic() > end:
            raise Failed(f"it does not answer after {where['deadlineSeconds']} s")
        time.sleep(1)
