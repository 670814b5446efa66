"""Finds daemons and watchdogs started outside p2p-fleet, and restarts them after a rollback."""

from __future__ import annotations

import os
import pwd
import shlex

from agent.jobs import running_jobs
from agent.journal import say
from agent.machine import inspection
from agent.machine.inspection import link_of
from agent.macos import IS_MAC
from agent.network import ports
from agent.paths import PYTHON
from agent.services import services
from agent.services.service_launchd import Launchd
from agent.system import files, shell
from agent.takeover import commands, shell_text

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# OPTIONS and VARIABLES are safe to report, because their values cannot contain a secret.
OPTIONS = "--node-id --host --port --advertise-host --advertise-port --peers --ringrift-path"
VARIABLES = ("RINGRIFT_NODE_ID", "RINGRIFT_P2P_VOTERS", "RINGRIFT_P2P_BOOTSTRAP_SEEDS")
TOKEN_VARIABLES = ("RINGRIFT_CLUSTER_AUTH_TOKEN", "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE")


def environment_of(pid: int) -> dict[str, str]:
    return dict(entry.split("=", 1) for entry in inspection.environ_of(pid) if "=" in entry)


def is_daemon(argv: list[str]) -> bool:
    return running_jobs.DAEMON in map(running_jobs.stem_of, running_jobs.programs_of(argv))


def old_daemon(pids: list[int | None]) -> dict[str, Any] | None:
    """Describes how the first daemon among `pids` was started, or returns None if there is none."""
    pid = next((pid for pid in pids if pid and is_daemon(inspection.argv_of(pid))), None)
    if pid is None:
        return None
    argv, variables = inspection.argv_of(pid), environment_of(pid)
    settings = {name: variables[name] for name in VARIABLES if name in variables}
    for word, following in zip(argv, [*argv[1:], ""]):
        name, is_joined, value = word.partition("=")
        if name in OPTIONS.split():
            settings[name] = value if is_joined else following
    has_option = any(word.startswith("--auth-token") for word in argv)
    return {
        "pid": pid,
        "manager": ports.unit_of(pid),
        "user": files.owner_name(inspection.uid_of(pid)),
        "folder": script_path(pid, argv).rpartition("/scripts/")[0] or link_of(pid, "cwd"),
        "told": settings,
        "hasToken": has_option or any(map(variables.get, TOKEN_VARIABLES)),
        "startedAt": inspection.stat_of(pid)[1],
    }


def script_path(pid: int, argv: list[str]) -> str:
    return os.path.normpath(os.path.join(link_of(pid, "cwd"), commands.script_of(argv)))


def reading_of(pid: int, argv: list[str]) -> commands.Reading | None:
    """Analyses a process's command, if it is a known daemon script or a shell with a loop."""
    name = os.path.basename(argv[0]).lower()
    is_shell = name in shell_text.SHELLS
    is_known = commands.find_old(commands.script_of(argv))
    if not is_shell and not (is_known and name.startswith("python")):
        return None
    home = environment_of(pid).get("HOME", "/root")
    analysis = commands.Reading(shlex.join(argv), link_of(pid, "cwd"), home)
    if is_start_script(argv):
        analysis.repeats = shell_text.has_loop(files.text_of(script_path(pid, argv)))
    return analysis if is_known or analysis.repeats else None


def foreign_processes() -> dict[int, list[str]]:
    """Returns {pid: argv} of the processes that are neither p2p-fleet's nor in a container."""
    agent_lineage = inspection.lineage(os.getpid())
    found = inspection.processes()
    return {
        pid: argv
        for pid, argv in found
        if (pid == 1 or pid not in agent_lineage)
        and argv[0] != PYTHON
        and not (IS_MAC and is_daemon(argv) and Launchd().owns(pid))
        and not running_jobs.is_in_container(pid)
    }


def find(units: set[str]) -> list[dict[str, Any]]:
    """Lists the old daemons and watchdogs, parents first, except those in the systemd `units`."""
    processes, managed = foreign_processes(), services.here()
    parents = {inspection.stat_of(pid)[0] for pid, argv in processes.items() if is_daemon(argv)}
    found = []
    for pid, argv in processes.items():
        analysis = reading_of(pid, argv)
        # A running start script counts too: it would restart the daemon even after an edit.
        is_starter = pid in parents and is_start_script(argv)
        if not analysis or not (analysis.manages or is_starter) or ports.unit_of(pid) in units:
            continue
        if inspection.service_of(pid) or any(service.owns(pid) for service in managed):
            continue
        # Check last that the process still exists: one that exited passes the checks above.
        parent = inspection.stat_of(pid)[0]
        if parent is None:
            continue
        parent_name = inspection.argv_of(parent)[0].partition(" ")[0]
        detail = f"{ports.name_of(pid)}, started by {os.path.basename(parent_name) or '?'}"
        script = script_path(pid, argv)
        location = script if os.path.isfile(script) else f"process {pid}"
        keep_reason = {} if is_starter else commands.other_work(analysis.others, location)
        if pid == 1:
            keep_reason = {"why": "is the container's first process", "file": location}
        found.append({"kind": "process", "id": str(pid), "detail": detail, **keep_reason})
    return sorted(found, key=lambda one: len(inspection.lineage(int(one["id"]))))


def is_start_script(argv: list[str]) -> bool:
    return commands.script_of(argv).endswith(("onstart.sh", *commands.EDITED_BY_LINE))


def starts_of(pids: list[int]) -> list[dict[str, Any]]:
    """Returns what `start_again` needs for each process that no parent or supervisor restarts."""
    # A start script does more than start the daemon, so it must not run a second time.
    candidates = [pid for pid in pids if not is_start_script(inspection.argv_of(pid))]

    def is_restarted(pid: int) -> bool:
        ancestors = inspection.lineage(pid)[1:]
        parent = inspection.argv_of(ancestors[0])[:3] if ancestors else []
        is_program = "SUPERVISOR_PROCESS_NAME" in environment_of(pid)
        is_supervised = is_program and any("supervisord" in word for word in parent)
        return is_supervised or any(one in candidates for one in ancestors)

    found = []
    for pid in (pid for pid in candidates if not is_restarted(pid)):
        start = {"argv": inspection.argv_of(pid)[:-1], "environment": environment_of(pid)}
        paths = {"folder": link_of(pid, "cwd"), "log": link_of(pid, "fd/1")}
        if start["argv"]:
            found.append({**start, **paths, "uid": inspection.uid_of(pid)})
    return found


def start_again(start: dict[str, Any]) -> None:
    """Restarts a stopped process with its former user, folder, environment and log."""
    import subprocess

    if start["argv"] in foreign_processes().values():
        return
    log = start["log"] if os.path.isfile(start["log"]) else os.devnull
    try:
        account = pwd.getpwuid(start["uid"])
        # The user's shell opens the log, so that root never follows a symlink that the user made.
        script = 'log=$0; [ -w "$log" ] || log=/dev/null; "$@" >> "$log" 2>&1 &'
        subprocess.run(
            ["/bin/sh", "-c", script, log, *start["argv"]],
            cwd=start["folder"],
            env=start["environment"],
            stdin=subprocess.DEVNULL,
            start_new_session=True,
            preexec_fn=lambda: shell.become(account),
            check=False,
        )
    except (KeyError, OSError) as error:
        say("an old process could not be started again:", error)
