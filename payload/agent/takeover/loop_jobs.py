"""Asks launchd whether a job of the user's training loop can still run, and how to end it."""

from __future__ import annotations

import os
import shlex

from agent.macos import launchctl
from agent.takeover import old_jobs

# A job stays loaded after its plist was deleted, so RingRift's own labels are also looked up.
ROLES = {
    "com.ringrift.sentinel": "sentinel",
    "com.ringrift.master-loop-watchdog": "watchdog",
    "com.ringrift.master-loop": "loop",
}
FOR_ALL_USERS = "/Library/LaunchAgents/"


def command_of(path: str) -> str:
    """Returns a job's command. Unlike the file's text, it has no comments, and is never binary."""
    job = old_jobs.read(path)
    return " ".join(map(str, [job.get("Program", ""), *(job.get("ProgramArguments") or [])]))


def enabled_targets(path: str, label: str, is_disabled_in_file: bool) -> list[str]:
    """Returns the targets that a boot or a login would load."""
    if path.startswith(old_jobs.DAEMONS):
        domains = ["system"]
    else:
        # `gui/UID` has the same list of disabled jobs, but exists only while the user is logged in.
        owners = {os.stat(home).st_uid for home in old_jobs.homes_of(path)}
        domains = [f"user/{uid}" for uid in sorted(owners - {0} or owners)]
    targets = (f"{domain}/{label}" for domain in domains)
    return [one for one in targets if not launchctl.is_disabled(one, is_disabled_in_file)]


def commands(verb: str, targets: list[str]) -> list[str]:
    return [f"sudo launchctl {verb} {shlex.quote(target)}" for target in targets]


class Jobs:
    """Looks jobs up, and remembers their labels and the IDs of their processes."""

    def __init__(self) -> None:
        self.labels: set[str] = set()
        self.pids: set[int | None] = set()

    def unloading(self, label: str, path: str = FOR_ALL_USERS) -> list[str]:
        """Returns the commands that unload a job; none if it is not loaded."""
        loaded = old_jobs.loaded_targets(path, label)
        self.labels.add(label)
        self.pids.update(launchctl.number_of(target, "pid") for target in loaded)
        return commands("bootout", loaded)

    def ending(self, path: str) -> list[str]:
        """Returns the commands that end a plist's job; none if it is disabled and unloaded."""
        job = old_jobs.read(path)
        if not job:
            return [shlex.join(["sudo", "mv", path, path + ".disabled"])]
        enabled = enabled_targets(path, job["Label"], bool(job.get("Disabled")))
        return commands("disable", enabled) + self.unloading(job["Label"], path)
