"""
Records a switch to another release in a journal file, so that an interrupted switch can be undone.
Example: w1 loses power with B's commit and A's venv in place. At boot, the journal is still there,
so A is restored before the daemon starts.
Rules: payload/agent/release/README.md

The folder SWITCH holds the journal and a copy of this agent, whose `recover` command undoes the
switch. If the agent dies, a waiting shell (the guard) runs that command. After a reboot, the
daemon's start script (the launcher) finds the journal and runs the command. When the agent itself
starts the daemon during a switch, it locks the file SWITCH_TRIAL, so the launcher skips recovery.
"""

from __future__ import annotations

import fcntl
import json
import os
import subprocess
import sys

from agent.paths import SWITCH, SWITCH_JOURNAL, SWITCH_TRIAL
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

AGENT_FILES = ("__main__.py", "packed", "start.sh")
GUARD = (
    f"read -r line; [ ! -e {SWITCH_JOURNAL} ] || "
    f"echo '{{\"start\":true}}' | sh {SWITCH}/start.sh recover"
)

# Each guard blocks in `read` on a pipe from this process, so it wakes up when this process exits.
guards: list[subprocess.Popen[bytes]] = []
lock_descriptors: list[int] = []


def begin(switch: dict[str, Any]) -> None:
    """Copies the agent, starts a guard, and saves `switch` (the old and the new version)."""
    files.make_dirs(SWITCH)
    for name in AGENT_FILES:
        files.write(f"{SWITCH}/{name}", files.read(f"{sys.argv[0]}/{name}"))
    files.write(SWITCH_TRIAL, b"")
    guards.append(
        subprocess.Popen(["sh", "-c", GUARD], stdin=subprocess.PIPE, start_new_session=True)
    )
    files.write(SWITCH_JOURNAL, json.dumps(switch).encode())


def load() -> dict[str, Any] | None:
    data = files.read(SWITCH_JOURNAL)
    return json.loads(data) if data else None


def allow_starts() -> None:
    """Lets the launcher start the daemon. Call this once the release's files are all in place."""
    if not lock_descriptors and os.path.exists(SWITCH_TRIAL):
        lock_descriptors.append(os.open(SWITCH_TRIAL, os.O_RDONLY))
        fcntl.flock(lock_descriptors[0], fcntl.LOCK_EX)


def forbid_starts() -> None:
    while lock_descriptors:
        os.close(lock_descriptors.pop())


def are_starts_allowed() -> bool:
    """Tells whether another process has called `allow_starts`."""
    try:
        with open(SWITCH_TRIAL, "rb") as stream:
            fcntl.flock(stream, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def close() -> None:
    files.remove_tree(SWITCH_JOURNAL)
    try:
        files.remove_tree(SWITCH)
    except OSError:
        # Retry, because a launcher's concurrent `flock` may have recreated the lock file.
        files.remove_tree(SWITCH)
    forbid_starts()
