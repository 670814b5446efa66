"""Validates a new systemd unit, supervisord program or launchd job before it is installed."""

from __future__ import annotations

import os

from agent.dry_start.trial import Refused, Trial
from agent.machine import image_supervisord
from agent.services import program_text
from agent.system import shell

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def required_settings(manager: str, name: str, program: str, user: str) -> dict[str, object]:
    """Returns the settings required to start `program` at boot and restart it after a crash."""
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


def parser_error(service: Any, text: str) -> str | None:
    """Returns the error that the service manager's own parser finds in `text`, if any."""
    with Trial(service.path, "root") as trial:
        if service.manager == "systemd":
            argv = ["systemd-analyze", "verify", "--man=no", trial.write(service.unit, text)]
            error_code = 1
        else:
            conf = trial.write("program.conf", "[supervisord]\n" + program_text.safe(text))
            argv = image_supervisord.settings_check(service.argv, conf) or []
            error_code = 2
        if not argv:
            return None
        code, output = shell.run(argv)
    return shell.last_words(output.replace(trial.folder + "/", "")) if code == error_code else None


def check(service: Any, text: str, program: str, user: str) -> None:
    """Raises Refused if the service definition `text` would not start `program` as `user`."""
    manager, old = service.manager, service.text()
    if old in ("", text):
        return
    try:
        found = settings_of(manager, text)
    except Exception as error:
        # plistlib has no common class for its errors.
        raise Refused(service.path, str(error)) from error
    name = service.label if manager == "launchd" else getattr(service, "name", "")
    for key, value in required_settings(manager, name, program, user).items():
        if found.get(key) != value:
            raise Refused(service.path, f"{key} has to be {value}")
    # Skip the parser while the program is missing, because systemd would reject even a valid unit.
    can_parse = manager != "launchd" and os.access(program, os.X_OK)
    why = parser_error(service, text) if can_parse else None
    # If the installed definition is rejected too, the fault is elsewhere, so accept the new one.
    if why and not parser_error(service, old):
        raise Refused(service.path, why)
