"""Finds the systemd units from before p2p-fleet that start or kill the daemon."""

from __future__ import annotations

import os
import re

from agent.machine import inspection
from agent.paths import MARK
from agent.system import files
from agent.system.shell import run
from agent.takeover import commands, dependents

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

RINGRIFT_UNITS = "p2p p2p-orchestrator p2p-universal supervisor keepalive keepalive-vast resilience"
NAMES = [*("ringrift-" + name for name in RINGRIFT_UNITS.split()), "unified-node-health"]
UNITS = {name + suffix for name in NAMES for suffix in (".service", ".timer")}
TEAM_FOLDERS = ("/etc/systemd/system", "/usr/local/lib/systemd/system")
SYSTEM_FOLDERS = ("/lib/systemd/system", "/usr/lib/systemd/system")
USER_UNITS = ("/root/.config/systemd/user/*.wants/*", "/home/*/.config/systemd/user/*.wants/*")


def settings_of(path: str) -> dict[str, str]:
    """Parses a unit and its drop-ins, except ours. Repeated keys are joined with newlines."""
    texts = map(files.text_of, [path, *sorted(files.matching(path + ".d/*.conf"))])
    text = "\n".join(one for one in texts if MARK not in one[:300]).replace("\\\n", " ")
    found: dict[str, str] = {}
    for key, value in re.findall(r"(?m)^[ \t]*(\w+)[ \t]*=[ \t@:+!-]*(.*)", text):
        found[key] = f"{found.get(key, '')}\n{value}".strip() if value else ""
    return found


def reading_of(path: str) -> commands.Reading:
    """Analyses the commands of a service, or of the service that a timer starts."""
    settings = settings_of(path)
    if path.endswith(".timer"):
        service = settings.get("Unit") or path[: -len("timer")] + "service"
        settings = settings_of(os.path.join(os.path.dirname(path), service))
    dirs = settings.get("WorkingDirectory", "/"), commands.home_of(settings.get("User", "root"))
    main = (settings.get(key, "") for key in ("Environment", "ExecStart", "ExecStartPost"))
    reading = commands.Reading("\n".join(main), *dirs)
    pre_start = commands.Reading(settings.get("ExecStartPre", ""), *dirs)
    reading.manages = reading.manages or pre_start.manages
    if not reading.manages and os.path.basename(path) in UNITS and not reading.runs_loop:
        reading.manages, reading.others = os.path.basename(path), []
    return reading


def is_alias(path: str) -> bool:
    """Tells whether a path is only an alias of a packaged unit, such as sshd.service."""
    if "@" in path or not os.path.islink(path):
        return False
    folder, name = os.path.split(os.readlink(path))
    return folder in SYSTEM_FOLDERS and name != os.path.basename(path)


def unit_files() -> dict[str, str]:
    """Maps known and locally installed units to their files, and instances to their templates."""
    found = {name: f"{folder}/{name}" for folder in SYSTEM_FOLDERS for name in UNITS}
    for folder in reversed(TEAM_FOLDERS):
        paths = files.matching(folder + "/*.service") + files.matching(folder + "/*.timer")
        found.update({os.path.basename(path): path for path in paths if not is_alias(path)})
        for link in files.matching(folder + "/*.wants/*.service"):
            name = os.path.basename(link)
            found.setdefault(name, f"{folder}/{name.partition('@')[0]}@.service")
    return {name: path for name, path in found.items() if "@." not in name and os.path.isfile(path)}


def find(loop_units: set[str | None]) -> list[dict[str, Any]]:
    """Lists the old units that are still in use. Those in `loop_units` run a training loop too."""
    if inspection.init() != "systemd":
        return []
    paths = unit_files()
    readings = {name: one for name, path in paths.items() if (one := reading_of(path)).manages}
    found = user_units()
    for row in states_of(sorted(readings)):
        name, is_masked = row["Id"], row.get("UnitFileState") == "masked"
        needed_by = [] if is_masked else sorted(dependents.named(row) - set(readings))
        is_live = row["ActiveState"] in ("active", "activating") or needed_by
        if row.get("UnitFileState") == "enabled" or (is_live and not dependents.is_idle(name, row)):
            detail = f"{row['ActiveState']}, {row.get('UnitFileState')}"
            entry = {"kind": "unit", "id": name, "detail": detail}
            other_programs = readings[name].others + ["master_loop.py"] * (name in loop_units)
            more = {"dependents": needed_by} if needed_by else {}
            found.append({**entry, **more, **commands.other_work(other_programs, paths[name])})
    return found


def states_of(names: list[str]) -> list[dict[str, str]]:
    """Returns each unit's properties from `systemctl show`, skipping aliases."""
    show = ["systemctl", "show", "-p", "Id,ActiveState,UnitFileState," + dependents.PROPERTIES]
    output = run([*show, *names], quiet=True, timeout=15)[1] if names else ""
    blocks = [dict(re.findall(r"(?m)^(\w+)=(.*)", block)) for block in output.split("\n\n")]
    return list({block["Id"]: block for block in blocks if block.get("Id") in names}.values())


def user_units() -> list[dict[str, Any]]:
    """Returns per-user units. They are only reported, because root's systemd does not run them."""
    links = [link for pattern in USER_UNITS for link in files.matching(pattern)]
    entry = {"kind": "unit", "detail": "enabled", "why": "is run by a user's own systemd"}
    paths = [path for path in map(os.path.realpath, links) if reading_of(path).manages]
    return [{**entry, "id": os.path.basename(path), "file": path} for path in paths]
