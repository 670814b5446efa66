"""
Enables lingering for the daemon's user. When a user's last login ends, logind deletes that user's
shared memory (RemoveIPC), which the data loaders of running jobs need. A lingering user never
counts as logged out.
"""

from __future__ import annotations

import os

from agent import state
from agent.machine import inspection
from agent.system import files
from agent.system.shell import must, run

FOLDER = "/var/lib/systemd/linger"
# logind sees logins only if pam_systemd.so is installed in one of these folders.
PAM_DIRS = ("/lib/*/security", "/usr/lib/*/security", "/usr/lib*/security")


def is_needed(user: str) -> bool:
    if user == "root" or inspection.init() != "systemd":
        return False
    return any(files.matching(folder + "/pam_systemd.so") for folder in PAM_DIRS)


def is_enabled(user: str) -> bool:
    return os.path.exists(f"{FOLDER}/{user}")


def fact(user: str) -> dict[str, str] | None:
    if not is_needed(user) or is_enabled(user):
        return None
    return {"what": f"lingering of {user}", "want": "enabled", "is": "disabled"}


def has_logind() -> bool:
    return bool(run(["loginctl", "list-users"], quiet=True, timeout=30)[0] == 0)


def converge(user: str) -> tuple[str, str] | None:
    if fact(user) is None:
        return None
    state.update(lingering=sorted({user, *state.load().get("lingering", [])}))
    if has_logind():
        must(["loginctl", "enable-linger", user], timeout=60)
    else:
        # logind is not running, so create the marker file that it reads when it starts.
        files.make_dirs(FOLDER)
        files.write(f"{FOLDER}/{user}", b"")
    return "disabled", "enabled"


def undo() -> tuple[str, str] | None:
    """Disables lingering, but only for the users for whom we enabled it."""
    users = [user for user in state.load().get("lingering", []) if is_enabled(user)]
    for user in users:
        # loginctl fails without logind or for a deleted user, so the marker file is removed too.
        run(["loginctl", "disable-linger", user], timeout=60)
        files.remove_tree(f"{FOLDER}/{user}")
    return ("enabled", "disabled") if users else None
