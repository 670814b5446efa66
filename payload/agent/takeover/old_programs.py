"""Disables the supervisord programs that ran the daemon before p2p-fleet, and no others."""

from __future__ import annotations

import os
import re

from agent.journal import Failed
from agent.machine import image_supervisord
from agent.paths import MARK
from agent.services.service_supervisord import Supervisord
from agent.system import files, foreign_files
from agent.takeover import commands
from agent.takeover.old_lines import COMMENT as TAKEN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# A disabled program becomes a no-op, as supervisord fails if a group names an unknown program.
NO_OP_LINES = ("command=/bin/true ; p2p-fleet took over", "autostart=false ; p2p-fleet took over")
# Older versions of p2p-fleet disabled a whole file by appending this suffix to its name.
LEGACY_SUFFIX = ".p2p-fleet-disabled"


def in_file(path: str) -> dict[str, commands.Reading]:
    """Analyses the command of each program in a config file, unless p2p-fleet wrote the file."""
    if MARK in files.text_of(path)[:200] or path.endswith(LEGACY_SUFFIX):
        return {}
    found = {}
    for section, settings in image_supervisord.sections(path).items():
        kind, _, name = section.partition(":")
        if kind == "program":
            dirs = settings.get("directory", "/"), commands.home_of(settings.get("user", "root"))
            command = settings.get("command", "").replace("\n", " ")
            found[name] = commands.Reading(
                re.sub(r"%\((?:ENV_)?(\w+)\)s", r"${\1}", command), *dirs
            )
    return found


def readings() -> list[tuple[str, str, commands.Reading]]:
    """Returns (config file, name, analysis of the command) for every program."""
    paths = image_supervisord.all_files(Supervisord().conf)
    return [(path, name, one) for path in paths for name, one in in_file(path).items()]


def managers() -> list[dict[str, Any]]:
    """Lists the config files that run the daemon, and each such program that has other work."""
    found = {}
    for path, name, analysis in (one for one in readings() if one[2].manages):
        entry = {"kind": "program", "id": path, "detail": f"starts {analysis.manages}"}
        other_work = commands.other_work(analysis.others, path)
        found[name if other_work else path] = {**entry, **other_work, "name": name}
    return list(found.values())


def daemon_only_programs(path: str) -> list[str]:
    return [name for name, one in in_file(path).items() if one.manages and not one.others]


def header_of(line: str) -> str | None:
    text = line.strip()
    return text[1:].partition("]")[0] if text.startswith("[") else None


def disabled(text: str, names: list[str]) -> str:
    lines, is_old = [], False
    for line in text.splitlines(keepends=True):
        header = header_of(line)
        if header is not None:
            is_old = header in [f"program:{name}" for name in names]
            lines += [line, *(added + "\n" for added in NO_OP_LINES if is_old)]
        else:
            lines.append(TAKEN + line if is_old and line.strip() else line)
    return "".join(lines)


def restored(text: str) -> str:
    lines = [line for line in text.splitlines(keepends=True) if line.strip() not in NO_OP_LINES]
    return "".join(line[len(TAKEN) :] if line.startswith(TAKEN) else line for line in lines)


def group_of(conf: str | None, name: str) -> str | None:
    for path in image_supervisord.all_files(conf):
        for section, settings in image_supervisord.sections(path).items():
            members = [one.strip() for one in settings.get("programs", "").split(",")]
            if section.startswith("group:") and name in members:
                return str(section[len("group:") :])
    return None


def apply(names: list[str], verb: str) -> None:
    """Stops or starts edited programs. It avoids `update` on a group, which restarts them all."""
    image = Supervisord()
    for name in names if image.conf else []:
        group = group_of(image.conf, name)
        image.command(*([verb, f"{group}:{name}"] if group else ["update", name]))


def disable(path: str) -> None:
    names = daemon_only_programs(path)
    foreign_files.edit(path, lambda text: disabled(text, names))
    try:
        apply(names, "stop")
    except Failed as error:
        raise Failed(f"{', '.join(names)} is disabled in {path}, but still runs: {error}") from None


def restore(path: str) -> None:
    if os.path.lexists(path + LEGACY_SUFFIX):
        os.replace(path + LEGACY_SUFFIX, path)
    elif os.path.exists(path):
        foreign_files.edit(path, restored)
    try:
        apply([name for name, one in in_file(path).items() if one.manages], "start")
    except Failed:
        # The error is already logged, and the program starts when the container next restarts.
        return
