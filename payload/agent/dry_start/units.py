"""Checks a systemd unit, a supervisord program or a launchd job before it replaces another."""

from __future__ import annotations

import os

from agent.dry_start.trial import Refused, Trial
from agent.python import root_python
from agent.services import program_text
from agent.system import inspection, shell

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

READ_AS_SUPERVISORD = "from supervisor.options import ServerOptions; ServerOptions().realize()"


def essentials(manager: str, name: str, program: str, user: str) -> dict[str, object]:
    """Returns the settings by which the right program starts at boot, and again after a crash."""
    if manager == "launchd":
        starts = {"ProgramArguments": [program], "RunAtLoad": True, "KeepAlive": True}
        return {"Label": name, "UserName": user, **starts}
    if manager == "systemd":
        return {
            "[Service] ExecStart": program,
            "[Service] User": user,
            "[Service] Restart": "always",
            "[Install] WantedBy": "multi-user.target",
        }
    values = {"command": program, "user": user, "autostart": "true", "autorestart": "true"}
    return {f"[program:{name}] {key}": value for key, value in values.items()}


def settings_of(manager: str, text: str) -> dict[str, object]:
    if manager == "launchd":
        import plistlib

        return dict(plistlib.loads(text.encode()))
    found: dict[str, object] = {}
    section = ""
    for line in map(str.strip, text.splitlines()):
        key, _, value = line.partition("=")
        section = line if line.startswith("[") else section
        found[f"{section} {key.strip()}"] = value.strip()
    return found


def objection(service: Any, text: str) -> str | None:
    """Returns why the manager's own parser rejects a text; None also if it gives no verdict."""
    with Trial(service.path, "root") as trial:
        if service.manager == "systemd":
            argv = ["systemd-analyze", "verify", "--man=no", trial.write(service.unit, text)]
            rejected = 1
        else:
            is_own = service.manager == "own"
            python = root_python.path() if is_own else (inspection.supervisord()[1] or [""])[0]
            if not os.path.basename(python).startswith("python"):
                return None
            conf = "[supervisord]\n" + (text if is_own else program_text.safe(text))
            argv = [python, "-IBc", READ_AS_SUPERVISORD, "-c", trial.write("program.conf", conf)]
            rejected = 2
        code, output = shell.run(argv)
    return shell.last_words(output.replace(trial.folder + "/", "")) if code == rejected else None


def check(service: Any, text: str, program: str, user: str) -> None:
    """Raises Refused if a service's new text would not start `program` as `user`."""
    manager, old = service.manager, service.text()
    if old in ("", text):
        return
    try:
        found = settings_of(manager, text)
    except Exception as error:
        # plistlib has no common class for its errors.
        raise Refused(service.path, str(error)) from error
    name = service.label if manager == "launchd" else getattr(service, "name", "")
    for key, value in essentials(manager, name, program, user).items():
        if found.get(key) != value:
            raise Refused(service.path, f"{key} has to be {value}")
    # systemd rejects a sound unit whose program is missing, which this run is about to repair.
    can_ask = manager != "launchd" and os.access(program, os.X_OK)
    why = objection(service, text) if can_ask else None
    # If the text in use is rejected too, the cause is the host, such as another program's unit.
    if why and not objection(service, old):
        raise Refused(service.path, why)
