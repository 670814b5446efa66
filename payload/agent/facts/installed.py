"""Reports the installed programs' commands and environments, so that a preview can diff them."""

from __future__ import annotations

from agent.release import release
from agent.services import support

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def command_of(program: dict[str, Any]) -> dict[str, Any]:
    return {"argv": program["argv"], "environment": program["environment"]}


def fact() -> dict[str, Any] | None:
    """Returns the commands of the daemon and the services, or None without a readable release."""
    current = release.load(release.current())
    try:
        programs = {name: support.load(name) for name in support.own()}
        programs.update({one["name"]: one["program"] for one in current.get("services", [])})
        found = {
            "manager": current["manager"],
            "user": current["user"],
            "folder": current["launch"]["workingDirectory"],
            "daemon": command_of(current["launch"]),
            "services": {name: command_of(one) for name, one in programs.items() if one},
        }
    except (AttributeError, KeyError, TypeError):
        # The release is missing or was edited, which other facts report.
        return None
    return found
