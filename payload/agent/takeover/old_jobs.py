"""Finds, disables and restores the launchd jobs that ran the daemon before p2p-fleet."""

from __future__ import annotations

import os
import shlex

from agent.machine import inspection
from agent.macos import launchctl
from agent.paths import MARK
from agent.system import files, shell
from agent.takeover import commands

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

DAEMONS = "/Library/LaunchDaemons/"
FOLDERS = (DAEMONS, "/Library/LaunchAgents/", "/Users/*/Library/LaunchAgents/")
# A job is disabled by adding this suffix to its file, since launchd loads only *.plist. Unlike
# `launchctl disable`, renaming also works while the job's user is logged out.
DISABLED_SUFFIX = ".p2p-disabled"


def read(path: str) -> dict[str, Any]:
    """Parses a job's plist. Returns {} if it is invalid or belongs to p2p-fleet."""
    import plistlib
    from xml.parsers.expat import ExpatError

    try:
        data = files.read(path) or b""
        job = {} if MARK.encode() in data[:300] else dict(plistlib.loads(data.lstrip()))
    except (ExpatError, OSError, TypeError, ValueError):
        return {}
    return job if "Label" in job else {}


def homes_of(path: str) -> list[str]:
    """Returns the homes of the users for whom a LaunchAgent runs."""
    home = path.partition("/Library/")[0]
    return [home] if home else list(filter(os.path.isdir, files.matching("/Users/*")))


def loaded_targets(path: str, label: str) -> list[str]:
    users = sorted({os.stat(home).st_uid for home in homes_of(path)})
    user_domains = [f"{kind}/{uid}" for uid in users for kind in ("gui", "user")]
    # `sudo launchctl load` puts a LaunchAgent into the system's domain too.
    domains = ["system"] if path.startswith(DAEMONS) else [*user_domains, "system"]
    return list(filter(launchctl.is_loaded, (f"{domain}/{label}" for domain in domains)))


def analyse_job(path: str, job: dict[str, Any]) -> commands.Reading:
    argv = list(job.get("ProgramArguments") or [""])
    command = shlex.join(map(str, [job.get("Program", argv[0]), *argv[1:]]))
    variables = dict(job.get("EnvironmentVariables") or {}).items()
    settings = "".join(f"{name}={shlex.quote(str(value))}\n" for name, value in variables)
    home = path.partition("/Library/")[0] or commands.home_of(job.get("UserName", "root"))
    return commands.Reading(settings + command, job.get("WorkingDirectory", "/"), home)


def find() -> list[dict[str, Any]]:
    """Lists the jobs that start or kill the daemon. `id` is the plist's path, `name` the PID."""
    found = []
    for path in sorted(path for folder in FOLDERS for path in files.matching(folder + "*.plist")):
        job = read(path)
        analysis = analyse_job(path, job)
        if analysis.manages:
            targets = loaded_targets(path, job["Label"])
            pid = launchctl.number_of(targets[0], "pid") if targets else None
            one = {"kind": "launchd", "id": path, "detail": "starts " + analysis.manages}
            other_work = commands.other_work(analysis.others, path)
            found.append({**one, "targets": targets, "name": str(pid), **other_work})
    return found


def with_jobs(managers: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Adds the launchd jobs to a list of what runs the daemon, and drops their own processes."""
    jobs = find()
    pids = {one["name"] for one in jobs}
    return jobs + [
        one
        for one in managers
        if one["kind"] != "process" or pids.isdisjoint(map(str, inspection.lineage(int(one["id"]))))
    ]


def disable(job: dict[str, Any]) -> None:
    """Unloads a job and then renames its plist, so an interrupted attempt is found and retried."""
    for target in job["targets"]:
        launchctl.unload(target)
    os.rename(job["id"], job["id"] + DISABLED_SUFFIX)


def restore(job: dict[str, Any]) -> None:
    """Restores the plist and reloads the job. A logged-out user's job loads at the next login."""
    path = job["id"]
    if os.path.lexists(path + DISABLED_SUFFIX) and not os.path.lexists(path):
        os.rename(path + DISABLED_SUFFIX, path)
    for target in job["targets"][:1] if path.startswith("/Users/") else job["targets"]:
        shell.run(["launchctl", "bootstrap", target.rpartition("/")[0], path])
