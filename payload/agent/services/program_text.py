"""
Rewrites our [program:x] sections so that they name no user and no log folder. If either is missing,
supervisord cannot start the program again after a crash, and cannot start at all itself.
"""

from __future__ import annotations

import os
import pwd

from agent.paths import LOG_DIR
from agent.system import files

LOG = f"\nstdout_logfile={LOG_DIR}/"
# The rewritten log path is directly in /var/log, and LOG_DIR gets a symlink to it.
SAFE_LOG = f"\nstdout_logfile={LOG_DIR}-"
SETPRIV = "/usr/bin/setpriv"
USER = "\nuser="
# The `user=` line is commented out rather than deleted, so that `plain` can restore it.
NO_USER = "\n; user="
COMMAND = "\ncommand="


def value_of(text: str, key: str) -> str:
    return text.partition(key)[2].partition("\n")[0]


def has_setpriv() -> bool:
    """Tells whether util-linux's setpriv exists. BusyBox's, a symlink, cannot change the user."""
    return os.path.isfile(SETPRIV) and not os.path.islink(SETPRIV)


def safe(text: str) -> str:
    """Returns the section with its log in /var/log, and with setpriv instead of `user=`."""
    text, user = text.replace(LOG, SAFE_LOG), value_of(text, USER)
    if user in ("", "root") or not has_setpriv():
        return text
    try:
        group = str(pwd.getpwnam(user).pw_gid)
    except KeyError:
        group = user
    command = f"{COMMAND}{SETPRIV} --reuid={user} --regid={group} --init-groups "
    return text.replace(USER, NO_USER).replace(COMMAND, command)


def plain(text: str) -> str:
    """Reverses `safe`, and returns the original section."""
    user, command = value_of(text, NO_USER), value_of(text, COMMAND)
    if command.startswith(f"{SETPRIV} --reuid={user} --regid="):
        text = text.replace(command, command.partition(" --init-groups ")[2])
        text = text.replace(NO_USER, USER)
    return text.replace(SAFE_LOG, LOG)


def real_log(link: str) -> str:
    return f"{LOG_DIR}-{os.path.basename(link)}"


def is_linked(link: str) -> bool:
    return os.path.islink(link) and os.readlink(link) == real_log(link)


def written_log(link: str) -> str:
    """
    Returns the file that a program's output goes to. Until supervisord has loaded the rewritten
    section, it writes to the place of the link, and replaces that with a file when it rotates.
    """
    found = [path for path in (real_log(link), link) if os.path.isfile(path)]
    return max(found, key=os.path.getmtime, default=real_log(link))


def lacks_link(link: str) -> bool:
    return not is_linked(link) and written_log(link) != link


def link_log(link: str) -> None:
    """Symlinks a log to /var/log. A log in use is moved there, so its writer can continue."""
    if is_linked(link):
        return
    os.makedirs(LOG_DIR, exist_ok=True)
    device = os.stat(os.path.dirname(LOG_DIR)).st_dev
    if written_log(link) == link and os.stat(link).st_dev == device:
        os.replace(link, real_log(link))
    files.remove_tree(link)
    # Create the file now, because `fleet logs` would fail on a dangling symlink.
    os.close(os.open(real_log(link), os.O_WRONLY | os.O_CREAT, 0o644))
    os.symlink(real_log(link), link)


def remove_log(link: str) -> None:
    for path in files.matching(real_log(link) + "*") + [link] * is_linked(link):
        files.remove_tree(path)


def logs() -> list[str]:
    return list(files.matching(LOG_DIR + "-*"))


def remove_logs() -> None:
    for path in logs():
        files.remove_tree(path)


def stop_seconds(text: str) -> int:
    """Returns the time between SIGTERM and SIGKILL in the text of a program or unit."""
    keys = ("stopwaitsecs=", "TimeoutStopSec=")
    values = [line.partition("=")[2] for line in text.splitlines() if line.startswith(keys)]
    return int(values[-1]) if values and values[-1].isdigit() else 20
