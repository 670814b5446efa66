"""
Finds the logs of a supervisord that somebody has deleted. It cannot read its settings, or start,
while a folder that they name is missing, and it keeps writing to a file that is gone.
"""

from __future__ import annotations

import os

from agent.machine import image_supervisord, inspection
from agent.paths import LOG_DIR

PROGRAM_KINDS = ("program", "eventlistener", "fcgi-program")
DELETED = " (deleted)"
# supervisord puts one of these into the name of each log that it names by itself.
AUTOMATIC = ("-stdout---", "-stderr---")


def pids_of(conf: str) -> list[int]:
    """Returns the supervisord with these settings, and wrappers of it such as tini."""
    return [
        pid
        for pid, argv in inspection.processes()
        if ("supervisor.supervisord" in argv and conf in argv)
        or (image_supervisord.is_supervisord(argv) and image_supervisord.conf_of(pid, argv) == conf)
    ]


def variables_of(assignments: str) -> dict[str, str]:
    """Parses the setting `environment`, such as `A="1",B=2`, into names for `expand`."""
    pairs = (pair.partition("=") for pair in assignments.split(","))
    return {"ENV_" + name.strip(): value.strip().strip("\"'") for name, _, value in pairs}


def expand(value: str, names: dict[str, object]) -> str:
    """Fills in `%(name)s`. Returns "" for a value that supervisord would refuse."""
    try:
        return value % names
    except (KeyError, TypeError, ValueError):
        return ""


def program_logs(settings: dict[str, str], names: dict[str, object]) -> list[str]:
    """Returns the logs of each process of a program. A value such as AUTO names no folder."""
    names = {**names, **variables_of(expand(settings.get("environment", ""), names))}
    texts = (expand(settings.get(key, ""), names) for key in ("numprocs_start", "numprocs"))
    first, count = (int(text) if text.isdigit() else 0 for text in texts)
    return [
        expand(settings.get(key, ""), {**names, "process_num": number, "numprocs": count or 1})
        for number in range(first, first + (count or 1))
        for key in ("stdout_logfile", "stderr_logfile")
    ]


def named_paths(conf: str, environment: list[str]) -> list[str]:
    """Returns the paths whose folders have to exist. A path that is a folder ends with a slash."""
    sections: dict[str, dict[str, str]] = {}
    for path in image_supervisord.all_files(conf):
        for section, settings in image_supervisord.sections(path).items():
            for key, value in settings.items():
                here = value.replace("%(here)s", os.path.dirname(path))
                sections.setdefault(section, {})[key] = here
    names: dict[str, object] = {"host_node_name": os.uname().nodename}
    names.update(("ENV_" + one.partition("=")[0], one.partition("=")[2]) for one in environment)
    main = {key: expand(value, names) for key, value in sections.get("supervisord", {}).items()}
    names.update(variables_of(main.get("environment", "")))
    paths = [main.get("logfile", ""), main.get("pidfile", "")]
    paths += [main[key] + "/" for key in ("childlogdir", "directory") if main.get(key)]
    paths.append(expand(sections.get("unix_http_server", {}).get("file", ""), names))
    groups = {
        member.strip(): section.partition(":")[2]
        for section, settings in sections.items()
        for member in settings.get("programs", "").split(",")
    }
    for section, settings in sections.items():
        kind, _, name = section.partition(":")
        if kind in PROGRAM_KINDS:
            own = {"program_name": name, "group_name": groups.get(name, name)}
            paths += program_logs(settings, {**names, **own})
    return [os.path.expanduser(path) for path in paths if path]


def link_of(path: str) -> str:
    """Returns "" if the process has ended or closed the file, or is not ours to look at."""
    try:
        return os.readlink(path)
    except OSError:
        return ""


def deleted_files(pid: int) -> list[str]:
    """Returns the deleted files that a process has open, except for its standard streams."""
    try:
        numbers = [number for number in os.listdir(f"/proc/{pid}/fd") if int(number) > 2]
    except OSError:
        return []
    targets = (link_of(f"/proc/{pid}/fd/{number}") for number in numbers)
    return [target[: -len(DELETED)] for target in targets if target.endswith(DELETED)]


class Logs:
    """What is left of the logs of the supervisord that runs with the settings `conf`."""

    def __init__(self, conf: str) -> None:
        self.pids = pids_of(conf)
        # A wrapper starts before supervisord, and so has the lower pid.
        pid = max(self.pids, default=0)
        cwd = link_of(f"/proc/{pid}/cwd") or "/"
        paths = named_paths(conf, inspection.environ_of(pid) if pid else [])
        self.named = [os.path.join(cwd, path) for path in paths]
        self.words = inspection.argv_of(pid) if pid else []

    def held(self) -> list[str]:
        return sorted({path for pid in self.pids for path in deleted_files(pid)})

    def deleted(self) -> list[str]:
        """Returns the deleted logs. Other files, which it has inherited, it would never reopen."""
        named = {os.path.realpath(path) for path in self.named}
        return [
            path
            for path in self.held()
            if path in named
            or path.startswith(LOG_DIR)
            or any(mark in path for mark in AUTOMATIC)
            or any(word.endswith(path) for word in self.words)
        ]

    def missing_folders(self) -> list[str]:
        """A program keeps its log until it is updated, whatever the settings name by now."""
        folders = {os.path.realpath(os.path.dirname(path)) for path in self.named + self.held()}
        return sorted(folder for folder in folders if not os.path.lexists(folder))

    def make_folders(self) -> list[str]:
        """Makes the missing folders, and returns them. They stay when the host leaves the fleet."""
        folders = self.missing_folders()
        for folder in folders:
            os.makedirs(folder, exist_ok=True)
        return folders
