"""
Installs data_guard_hook.py into every venv on which a daemon runs or may run again. Each clean-up
is a new Python process, so the guard works at once, without a restart of the daemon.
"""

from __future__ import annotations

import os

from agent.journal import Failed
from agent.paths import KEPT_VENVS, NEXT_VENV, PREVIOUS_VENV, VENV
from agent.python import data_guard_hook
from agent.system import files

STEP = "data guard"
MODULE = "p2p_fleet_data_guard"
LOADER = (
    "import sys; getattr(sys, 'argv', [''])[0].rpartition('/')[2] == 'disk_monitor.py'"
    f" and __import__('{MODULE}').protect(sys.argv[0])\n"
)


def outdated_files(venv: str) -> dict[str, bytes]:
    """Returns the wanted content, by path, of the guard's files that are missing or changed."""
    source = vars(data_guard_hook)["__loader__"].get_source(data_guard_hook.__name__)
    # The module comes first, so that the loader never runs without it.
    wanted = {
        f"{site}/{MODULE}{extension}": text.encode()
        for site in files.matching(venv + "/lib/*/site-packages")
        for extension, text in ((".py", source), (".pth", LOADER))
    }
    return {path: data for path, data in wanted.items() if not is_installed(path, data)}


def is_installed(path: str, data: bytes) -> bool:
    """
    Tells whether a file has this content and mode 0644. Python silently skips a .pth file that it
    cannot read.
    """
    found = files.look(path)
    return bool(found and (found["digest"], found["mode"]) == (files.sha(data), "0644"))


def unguarded_venvs() -> list[str]:
    """Returns the venvs that lack the guard, beginning with the one in use."""
    venvs = [VENV, NEXT_VENV, PREVIOUS_VENV, *files.matching(KEPT_VENVS + "/*")]
    return [venv for venv in venvs if outdated_files(venv)]


def install(venv: str) -> None:
    """Writes the guard into one venv. Raises Failed and OSError."""
    for path, data in outdated_files(venv).items():
        # Root writes here, and the daemon's user could have made links while it built the venv.
        if not os.path.realpath(os.path.dirname(path)).startswith(os.path.realpath(venv) + "/"):
            raise Failed(f"{os.path.dirname(path)} leads out of {venv}")
        files.write(path, data)


def converge() -> tuple[str, str] | None:
    """Writes the guard into all venvs that lack it, as a step of a run."""
    venvs = unguarded_venvs()
    for venv in venvs:
        install(venv)
    return ("missing", "installed") if venvs else None
