"""
Reports training loops (master_loop.py) that the user runs outside p2p-fleet, and the programs that
restart them. Such a loop may kill daemons that it considers unhealthy, and would compete with a
second loop. We never stop any of them, but report the commands that do.
"""

from __future__ import annotations

import os
import re
import shlex

from agent.jobs import running_jobs
from agent.journal import Failed
from agent.machine import inspection
from agent.macos import IS_MAC
from agent.network import ports
from agent.system import files, shell
from agent.takeover import competitors, loop_jobs, old_jobs, old_lines, old_programs

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, TypedDict

    class Program(TypedDict, total=False):
        kind: str
        id: str
        role: str
        variables: dict[str, str]
        stop: list[str]
        startedAt: int  # Only a loop that runs has this.


# components/host/notes/loop.ts has the same pattern.
LOOP = r"(?<![\w.-])(master_loop\.py|scripts\.master_loop)(?![\w.-])"
# Each of these restarts the next, so they have to be ended in this order.
ROLES = {
    "sentinel": r"(?<![\w.-])ringrift_sentinel(?![\w./-])",
    "watchdog": r"(?<![\w.-])(master_loop_watchdog\.py|scripts\.master_loop_watchdog"
    r"|master_loop_keepalive\.sh)(?![\w.-])",
    "loop": LOOP,
}
SHELLS = ("sh", "bash", "zsh")
# Matches only variables with boolean or numeric values, so that no secret is reported.
SETTING = r"(?i)\b((?:RINGRIFT|VAST)_\w+)(?:=|</key>\s*<string>)[\"']?(\d{1,12}|true|false)\b"
# Variables with these words in their names control when the loop restarts daemons or stops hosts.
RESTART_WORDS = ("RECOVERY", "FAILURES", "ISOLATION", "IDLE")
# These files start something at boot or on a schedule.
STARTERS = {
    "unit": ["/etc/systemd/system/*.wants/*.service", "/home/*/.config/systemd/user/*.wants/*"],
    "cron": competitors.CRONTABS,
    "starter": competitors.STARTERS,
    "launchd": [folder + "*.plist" for folder in old_jobs.FOLDERS],
}


def search(text: str) -> Any:
    return re.search(LOOP, text) if "master_loop" in text else None


def role_in(text: str) -> str | None:
    """Returns the first of ROLES whose program a text names."""
    if "master_loop" not in text and "ringrift_sentinel" not in text:
        return None
    return next((role for role, pattern in ROLES.items() if re.search(pattern, text)), None)


def role_of(argv: list[str]) -> str | None:
    """Returns the role of a command that runs one of the programs, and does not just name it."""
    own = argv[:2] if os.path.basename(argv[0]) in SHELLS else argv[:1]
    return None if "--status" in argv else role_in(" ".join(running_jobs.programs_of(argv) or own))


def may_start(line: str) -> bool:
    is_mention = line.lstrip().startswith(("Description=", "Documentation=", "alias "))
    return old_lines.is_code(line) and not is_mention and "--status" not in line


def entry(kind: str, name: str, role: str, text: str, stop: list[str]) -> Program:
    """Describes a program, with its variables that match RESTART_WORDS. `stop` ends it."""
    settings = re.findall(SETTING, text)
    known = {key: value for key, value in settings if any(word in key for word in RESTART_WORDS)}
    return {"kind": kind, "id": name, "role": role, "variables": known, "stop": stop}


def ending_unit(unit: str, owner: str = "") -> list[str]:
    manager = ["--user", "-M", owner + "@"] if owner else []
    return [shlex.join(["sudo", "systemctl", *manager, "disable", "--now", unit])]


def running(jobs: loop_jobs.Jobs | None = None) -> list[Program]:
    """Returns the processes. Those of `jobs` end with their job, and so need no command."""
    found: list[Program] = []
    roles = {pid: role for pid, argv in inspection.processes() if (role := role_of(argv))}
    for pid, role in roles.items():
        # Skip the loops that p2p-fleet runs as services, and those of containers on this host.
        if inspection.is_team_process(pid) or running_jobs.is_in_container(pid):
            continue
        # Check last that the process still exists: one that exited passes the checks above.
        parent, started = inspection.stat_of(pid)
        if parent is None or roles.get(parent) == role:
            continue
        unit = ports.unit_of(pid) or ""
        variables = "\0".join(inspection.environ_of(pid))
        # Report the systemd unit only if it names the program; it may just be cron's or sshd's.
        text = unit and shell.run(["systemctl", "cat", unit], quiet=True, timeout=15)[1]
        if role_in(code_of(text)) == role:
            one = entry("unit", unit, role, variables, ending_unit(unit))
        else:
            stop = [] if jobs and pid in jobs.pids else [f"sudo kill {pid}"]
            one = entry("process", str(pid), role, variables, stop)
        found.append({**one, "startedAt": int(started)} if role == "loop" else one)
    return found


def code_of(text: str) -> str:
    """Returns the lines that may start a program, or nothing if the text names none of ROLES."""
    return "\n".join(filter(may_start, text.split("\n"))) if role_in(text) else ""


def starter(kind: str, path: str, jobs: loop_jobs.Jobs) -> Program | None:
    """Describes a file of STARTERS, if it would start one of the programs."""
    code = code_of(competitors.readable_text(path))
    command = code_of(loop_jobs.command_of(path)) if kind == "launchd" else ""
    role = role_in(command) or role_in(code)
    if role is None:
        return None
    if kind == "launchd":
        stop = jobs.ending(path)
        return entry(kind, path, role, code, stop) if stop else None
    if kind == "unit":
        unit, owner = os.path.basename(path), path.split("/")[2] if "/.config/" in path else ""
        return entry(kind, unit, role, code, ending_unit(unit, owner))
    return entry(kind, path, role, code, [])


def configured(jobs: loop_jobs.Jobs | None = None) -> list[Program]:
    jobs, found = jobs or loop_jobs.Jobs(), []
    for kind, patterns in STARTERS.items():
        paths = {path for pattern in patterns for path in files.matching(pattern)}
        found += [starter(kind, path, jobs) for path in filter(os.path.isfile, sorted(paths))]
    for label, role in loop_jobs.ROLES.items() if IS_MAC else ():
        if label not in jobs.labels and (stop := jobs.unloading(label)):
            found.append(entry("launchd", label, role, "", stop))
    return [one for one in found if one]


def find() -> list[Program]:
    """Returns what runs a loop now or would start one, in the order in which to end it."""
    jobs = loop_jobs.Jobs()
    programs = [
        entry("program", path, role, files.text_of(path), [])
        for path, _, one in old_programs.readings()
        if (role := role_in(" ".join(one.others)))
    ]
    # Processes come last, so that a unit's live variables override those in its file.
    found = {(one["kind"], one["id"]): one for one in configured(jobs) + programs + running(jobs)}
    return sorted(found.values(), key=lambda one: list(ROLES).index(one["role"]))


def name_of(one: Program) -> str:
    name = re.sub(r"^.*/|\.plist$", "", one["id"]) if one["kind"] == "launchd" else one["id"]
    role = "" if one["role"] == "loop" else f" (loop {one['role']})"
    return f"{one['kind']} {name}{role}"


def describe(others: list[Program]) -> str:
    """Names the programs and says how to end them, like components/host/notes/loop.ts."""
    names = ", ".join(name_of(one) for one in others if one["stop"] or one["kind"] != "process")
    commands = "; ".join(command for one in others for command in one["stop"])
    advice = f". On the host, run: {commands}" if commands else ""
    return f"{names}; stop and disable that, and run this again{advice}"


def refuse_second(argv: list[str], others: list[Program]) -> None:
    """Raises Failed if `argv` would start a training loop while other loops exist."""
    if others and any(map(search, argv)):
        why = describe(others)
        raise Failed(f"not started, because this host has a training loop already: {why}")
