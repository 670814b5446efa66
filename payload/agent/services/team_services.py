"""Reports which user-defined services (`p2p:services`) this host should run, and their state."""

from __future__ import annotations

import time

from agent.paths import TEAM_PREFIX
from agent.release import release
from agent.services import service_record, services, support

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

MANAGER_KEYS = ("manager", "startScript")


def specs_of(digest: str | None) -> list[dict[str, Any]]:
    """Returns the service definitions of the release with this digest."""
    content = (release.load(digest) if digest else None) or {}
    return [
        {**spec, **{key: content[key] for key in MANAGER_KEYS}}
        for spec in content.get("services", [])
    ]


def installed() -> list[str]:
    return [name for name in support.known() if name.startswith(TEAM_PREFIX)]


def last_error(record: dict[str, Any]) -> str | None:
    """Returns how the program last exited, with its last error or else its last line of output."""
    if "ending" not in record:
        return None
    from agent.system import redaction

    output = redaction.redact(record["output"])
    lines = output.strip().splitlines()
    cause = services.last_error(output) or (lines[-1].strip()[:400] if lines else None)
    return f"{record['ending']}: {cause}" if cause else str(record["ending"])


def status_of(spec: dict[str, Any], fact: dict[str, Any] | None) -> dict[str, Any]:
    """Returns a service's status, from its status file and its supervisor's report (`fact`)."""
    record, now = service_record.load(spec["name"]), time.time()
    state, detail = (fact["state"], fact["detail"]) if fact else ("absent", "not installed")
    condition = service_record.condition(state, record, spec["readySeconds"], now)
    is_waiting = record.get("state") in ("standby", "waiting") and state in ("running", "starting")
    why = record["why"] if is_waiting else detail
    if condition == "crashed":
        why = last_error(record) or detail
    return {
        "condition": condition,
        "why": None if condition == "running" else why,
        "exits": len(service_record.recent_exits(record, now)),
        "since": record.get("since") if condition == "running" else None,
        "leaderOnly": "leader" in spec["program"],
    }


def condition_of(spec: dict[str, Any]) -> str:
    return str(status_of(spec, support.service_for(spec).fact())["condition"])


def conditions() -> dict[str, dict[str, Any]]:
    """Returns the status of each service of the current release, by its configured name."""
    return {
        spec["name"][len(TEAM_PREFIX) :]: status_of(spec, support.service_for(spec).fact())
        for spec in specs_of(release.current())
    }


def facts(manager: str, start_script: str | None) -> dict[str, dict[str, Any]]:
    """Returns the status of every service that is in the current release or is still installed."""
    wanted = {spec["name"]: spec for spec in specs_of(release.current())}
    found = support.facts(manager, start_script, [], installed())
    unwanted = {"readySeconds": 0, "program": {}}
    return {
        name[len(TEAM_PREFIX) :]: {
            **status_of(wanted.get(name, {**unwanted, "name": name}), found.get(name)),
            "wanted": name in wanted,
            "installed": found.get(name),
        }
        for name in sorted({*wanted, *found})
    }


def running() -> list[str]:
    specs = specs_of(release.current())
    return [spec["name"] for spec in specs if condition_of(spec) == "running"]
