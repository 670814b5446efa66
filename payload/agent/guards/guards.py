"""
Installs guards into all of the daemon's venvs. A guard is a module, plus a .pth file that loads it
into certain RingRift scripts. The data guard stops the disk clean-up from deleting the data folder.
The kill guard stops the leader from killing other hosts' daemons. The port guard keeps their
servers from answering strangers. The observer, which records stalls, is loaded in the same way.
"""

from __future__ import annotations

import os
import re

from agent.dry_start.trial import Refused
from agent.guards import data_guard_hook, kill_guard_hook, port_guard_hook
from agent.journal import Failed
from agent.observer import (
    observer_files,
    observer_gil,
    observer_memory,
    observer_pool,
    observer_stacks,
    observer_stalls,
    observer_start,
)
from agent.paths import BASE, KEPT_VENVS, NEXT_VENV, OBSERVER, PREVIOUS_VENV, VENV
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import ModuleType

# The line `off` in this file disables the kill guard (components/fleet/takeover/killGuard.ts).
KILL_GUARD_SWITCH = BASE + "/kill-guard"
# This folder is on the PATH of a daemon with a forwarder (components/host/names.ts).
NO_TAILSCALE = BASE + "/no-tailscale"
# The start of a process is known only to about a second.
START_SLACK_SECONDS = 2
# These are expressions for a .pth file. After `python -m`, only `orig_argv` has the module's name.
SCRIPT = "getattr(sys, 'argv', [''])[0].rpartition('/')[2]"
IS_DAEMON_OR_LOOP = (
    f"({SCRIPT} in ('p2p_orchestrator.py', 'master_loop.py')"
    " or 'scripts.master_loop' in getattr(sys, 'orig_argv', ()))"
)


class Guard:
    def __init__(self, step: str, hooks: list[ModuleType], condition: str, argument: str) -> None:
        """The .pth file calls `protect(argument)` if `condition` holds. Both are code."""
        self.step, self._hooks = step, hooks
        self.module = "p2p_fleet_" + step.replace(" ", "_")
        self._loader = (
            f"import sys; {condition} and __import__('{self.module}').protect({argument})\n"
        )

    def source(self) -> str:
        """Joins the hooks into one module, without their imports of each other."""
        first, *rest = [vars(one)["__loader__"].get_source(one.__name__) for one in self._hooks]
        imports = r"(?m)^ *from (__future__|agent\.[\w.]+) import [\w, ]+\n"
        return "\n\n".join([first, *(re.sub(imports, "", text) for text in rest)])

    def wanted_files(self, venv: str) -> dict[str, bytes]:
        # The module comes first, so that the loader never runs without it.
        return {
            f"{site}/{self.module}{extension}": text.encode()
            for site in files.matching(venv + "/lib/*/site-packages")
            for extension, text in ((".py", self.source()), (".pth", self._loader))
        }

    def outdated_files(self, venv: str) -> dict[str, bytes]:
        """Returns the wanted content, by path, of the files that are missing or changed."""
        wanted = self.wanted_files(venv).items()
        return {path: data for path, data in wanted if not is_installed(path, data)}

    def unguarded_venvs(self) -> list[str]:
        """Returns the venvs that lack the guard, beginning with the one in use."""
        venvs = [VENV, NEXT_VENV, PREVIOUS_VENV, *files.matching(KEPT_VENVS + "/*")]
        return [venv for venv in venvs if self.outdated_files(venv)]

    def install(self, venv: str) -> None:
        """Writes the guard into one venv. Raises Failed and OSError."""
        from agent.dry_start import venv_guards

        if self.outdated_files(VENV):
            # Smoke-test the guard with its off switch bypassed, in case the user has disabled it.
            loader = self._loader.replace(KILL_GUARD_SWITCH, os.devnull).replace(OBSERVER, ".")
            venv_guards.check(self.module, self.source(), loader)
        for path, data in self.outdated_files(venv).items():
            # Root writes here, so refuse symlinks out of the venv that the daemon's user has made.
            if not os.path.realpath(os.path.dirname(path)).startswith(os.path.realpath(venv) + "/"):
                raise Failed(f"{os.path.dirname(path)} leads out of {venv}")
            files.write(path, data)

    def converge(self) -> tuple[str, str] | None:
        """Writes the guard into all venvs that lack it. Returns (before, after) on a change."""
        venvs = self.unguarded_venvs()
        for venv in venvs:
            self.install(venv)
        return ("missing", "installed") if venvs else None

    def converge_if_sound(self) -> tuple[str, str] | None:
        """Installs the guard if it passes its smoke test. `prepare` reports a failure later."""
        try:
            return self.converge()
        except Refused:
            return None


# Each clean-up is a new process, so this guard works without a restart of the daemon.
data_guard = Guard("data guard", [data_guard_hook], f"{SCRIPT} == 'disk_monitor.py'", "sys.argv[0]")
kill_guard = Guard("kill guard", [kill_guard_hook], IS_DAEMON_OR_LOOP, repr(KILL_GUARD_SWITCH))
port_guard = Guard(
    "port guard",
    [port_guard_hook],
    f"({IS_DAEMON_OR_LOOP} or {SCRIPT} == {port_guard_hook.DATA_SERVER!r})",
    f"{SCRIPT}, {NO_TAILSCALE!r}",
)
observer = Guard(
    "observer",
    [
        observer_files,
        observer_stacks,
        observer_gil,
        observer_stalls,
        observer_pool,
        observer_memory,
        observer_start,
    ],
    IS_DAEMON_OR_LOOP,
    repr(OBSERVER),
)
ALL = (data_guard, kill_guard, port_guard, observer)


def is_installed(path: str, data: bytes) -> bool:
    """Checks a file's content and mode 0644. Python silently skips an unreadable .pth file."""
    found = files.look(path)
    return bool(found and (found["digest"], found["mode"]) == (files.sha(data), "0644"))


def kill_guard_fact(started: float | None) -> str:
    """Returns the kill guard's state for a daemon that started at the time `started`."""
    paths = list(kill_guard.wanted_files(VENV))
    # Ignore the module's mtime: after an upgrade, the version already loaded still works.
    loaders = [path for path in paths if path.endswith(".pth")]
    times = map(os.path.getmtime, filter(os.path.exists, [*loaders, KILL_GUARD_SWITCH]))
    is_later = started and max(times, default=0) > started + START_SLACK_SECONDS
    is_active = not is_later and not kill_guard_hook.is_off(KILL_GUARD_SWITCH)
    if kill_guard.unguarded_venvs():
        return "outdated" if is_active and all(map(os.path.exists, paths)) else "missing"
    return "active" if is_active else "inactive"
