"""Stops the daemon that ran before p2p-fleet, and restores it if the takeover is undone."""

from __future__ import annotations

import time

from agent import state
from agent.copies import transfers
from agent.daemon import doubled, health
from agent.firewall import firewall
from agent.journal import Failed, Run
from agent.network import ports
from agent.paths import CURRENT
from agent.services import services, support
from agent.system import contents, files
from agent.takeover import competitors, old_processes, ownership

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# components/fleet/conditions/succession.ts recognizes this name as the target of a rollback.
OLD_DAEMON = "old daemon"
# A daemon that listens on a wildcard address is contacted on the loopback address.
LOOPBACK_FOR = {"0.0.0.0": "127.0.0.1", "::": "::1"}


def stop_old(release: dict[str, Any], old: dict[str, Any] | None) -> tuple[str, str] | None:
    """Disables whatever runs the old daemon, and chowns its files to the new release's user."""
    if old and not state.load()["good"]:
        state.update(oldDaemon=old)
    result: tuple[str, str] | None = competitors.take_over()
    if old:
        ownership.give_data(release["launch"]["workingDirectory"], release["user"], old["user"])
    return result


def start_old(our_user: str) -> tuple[str, str] | None:
    """Chowns the data back to the old daemon's user, and re-enables whatever ran that daemon."""
    old = state.load().get("oldDaemon")
    if old and not old["user"].isdigit():
        ownership.give_data(old["folder"], old["user"], our_user)
    result: tuple[str, str] | None = competitors.give_back()
    return result


def undo_takeover(run: Run, release: dict[str, Any]) -> None:
    """Uninstalls our daemon and starts the old one. The venv and the Tailscale setup are kept."""
    for service in services.here():
        run.step(service.manager, service.remove)
    files.remove_tree(CURRENT)
    support.remove_all(run, only=lambda spec: not spec.get("cutsOff"))
    run.step("firewall", firewall.remove)
    run.step("transfers", transfers.converge, None)
    run.step("doubled folder", doubled.remove)
    settings = [one["path"] for one in release["files"]]
    for path in state.load()["originals"]:
        if path in settings or path.startswith(release["launch"]["workingDirectory"] + "/"):
            run.step(path, contents.put_back, path)
    run.step("old managers back", start_old, release["user"])


def old_daemon_answers(port: int) -> bool:
    """Tells whether an old daemon answers /health on the port, whatever its address or node ID."""
    listeners = [one for one in ports.listeners() if one[1] == port]
    if not old_processes.old_daemon(ports.holders(port, listeners)):
        return False
    addresses = (LOOPBACK_FOR.get(address, address) for address, _, _ in listeners)
    return any(health.get(address, port, "/health", 5)[0] for address in addresses)


def wait_for_old(health_check: dict[str, Any]) -> None:
    """Waits until an old daemon answers. Raises Failed after the deadline."""
    deadline = time.monotonic() + health_check["deadlineSeconds"]
    while not old_daemon_answers(health_check["port"]):
        if time.monotonic() > deadline:
            raise Failed(f"it does not answer after {health_check['deadlineSeconds']} s")
        time.sleep(1)


def check_return(run: Run, health_check: dict[str, Any]) -> None:
    """Waits for the original daemon to answer again. Uninstalling continues if it does not."""
    if not state.load().get("oldDaemon"):
        return
    try:
        wait_for_old(health_check)
        run.more["oldDaemonAnswers"] = True
    except Failed:
        run.more["oldDaemonAnswers"] = False
