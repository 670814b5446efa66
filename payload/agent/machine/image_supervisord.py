"""Parses the config of a container image's supervisord, to tell if it can run our services."""

from __future__ import annotations

import os
import socket

from agent.paths import SERVICE
from agent.system import files
from agent.system.packages import which

# This is supervisord's own search order; the first two are relative to its working directory.
DEFAULT_CONF_PATHS = (
    "supervisord.conf",
    "etc/supervisord.conf",
    "/etc/supervisord.conf",
    "/etc/supervisor/supervisord.conf",
)
READ_SETTINGS = "from supervisor.options import ServerOptions; ServerOptions().realize()"


def is_supervisord(argv: list[str]) -> bool:
    names = [os.path.basename(word) for word in argv[:3]]
    return "supervisord" in names and not any("ringrift-p2p" in word for word in argv)


def is_root(pid: int) -> bool:
    """Tells whether a process runs as root. /proc/PID stays root-owned even after a setuid."""
    ids = files.text_of(f"/proc/{pid}/status").partition("\nUid:")[2].split()
    return bool(ids[1:2] == ["0"])


def given_conf(argv: list[str]) -> str | None:
    """Returns the value of --configuration or -c, which may follow other flags, as in -nc."""
    for word, following in zip(argv, [*argv[1:], ""]):
        if word.startswith("--conf"):
            return word.partition("=")[2] or following
        flags, found, value = word.partition("c")
        if found and flags.startswith("-") and set(flags[1:]) <= set("nks"):
            return value or following
    return None


def conf_of(pid: int, argv: list[str]) -> str | None:
    """Returns the configuration file that a running supervisord was started with."""
    try:
        folder = os.readlink(f"/proc/{pid}/cwd")
    except OSError:
        folder = "/"
    start = [os.path.basename(word) for word in argv].index("supervisord")
    given = given_conf(argv[start:])
    candidates = (given,) if given else DEFAULT_CONF_PATHS
    paths = (os.path.normpath(os.path.join(folder, candidate)) for candidate in candidates)
    return next((path for path in paths if os.path.isfile(path)), None)


def sections(path: str | None) -> dict[str, dict[str, str]]:
    """Parses an INI file as supervisord does. `configparser` is avoided as slow to import."""
    found: dict[str, dict[str, str]] = {}
    section: dict[str, str] = {}
    key, indent = "", 0
    for line in files.text_of(path).splitlines() if path and os.path.isfile(path) else []:
        text = line.replace("\t", " ").partition(" ;")[0].partition(" #")[0].strip()
        if not text or text[0] in ";#":
            continue
        depth = len(line) - len(line.lstrip())
        if key and depth > indent:
            section[key] += "\n" + text
        elif text[0] == "[":
            section, key = found.setdefault(text[1:].partition("]")[0], {}), ""
        else:
            name = text.replace(":", "=").partition("=")[0]
            key, indent = name.strip().lower(), depth
            section[key] = text[len(name) + 1 :].strip()
    return found


def setting(conf: str | None, section: str, name: str) -> str:
    value = sections(conf).get(section, {}).get(name, "")
    return value.replace("%(here)s", os.path.dirname(conf or ""))


def patterns(conf: str | None) -> list[str]:
    folder = os.path.dirname(conf or "")
    return [os.path.join(folder, word) for word in setting(conf, "include", "files").split()]


def all_files(conf: str | None) -> list[str]:
    """Returns the main file and those that it includes."""
    found = [path for pattern in patterns(conf) for path in sorted(files.matching(pattern))]
    return [path for path in dict.fromkeys([conf, *found]) if path and os.path.isfile(path)]


def program_path(conf: str | None, name: str) -> str | None:
    """Returns a file path for a new program that matches an [include] pattern, or None."""
    for pattern in patterns(conf):
        folder, file = os.path.split(pattern)
        head, star, tail = file.partition("*")
        if star and not set(folder + head + tail) & set("*?[%"):
            return f"{folder}/{head}{name}{tail or '.conf'}"
    return None


def socket_of(conf: str | None) -> str:
    """Returns the path of supervisorctl's Unix socket, or "" if it uses none."""
    url = setting(conf, "supervisorctl", "serverurl")
    return url[len("unix://") :] if url.startswith("unix://") else ""


def is_listening(path: str) -> bool:
    client = socket.socket(socket.AF_UNIX)
    try:
        client.settimeout(2)
        client.connect(path)
    except (BlockingIOError, socket.timeout):
        # The server is listening, but is too busy to accept the connection.
        return True
    except OSError:
        return False
    finally:
        client.close()
    return True


def has_section(conf: str, name: str) -> bool:
    return name in sections(conf) or any(name in sections(path) for path in all_files(conf))


def control_program(argv: list[str]) -> str | None:
    """Returns supervisorctl, which may be in the same venv as supervisord and not on our PATH."""
    siblings = [word[:-1] + "ctl" for word in argv[:3] if word.endswith("/supervisord")]
    found: str | None = which("supervisorctl")
    return found or next((path for path in siblings if os.access(path, os.X_OK)), None)


def settings_check(argv: list[str], conf: str | None) -> list[str] | None:
    """
    Returns a command that reads `conf` as the supervisord with this command line would at a start,
    and exits with 2 if it refuses it. Returns None if its interpreter is unknown.
    """
    is_python = bool(argv) and os.path.basename(argv[0]).startswith("python")
    return [argv[0], "-IBc", READ_SETTINGS, "-c", conf] if is_python and conf else None


def can_log_in(conf: str) -> bool:
    """Tells whether supervisorctl can authenticate without the container's environment."""
    found = sections(conf)
    client = found.get("supervisorctl", {})
    server = found.get("unix_http_server" if socket_of(conf) else "inet_http_server", {})
    lacks_login = "username" in server and "password" not in client
    return not lacks_login and not any("%(ENV_" in value for value in client.values())


def takes_commands(conf: str, argv: list[str]) -> bool:
    if "supervisorctl" not in sections(conf) or not has_section(conf, "rpcinterface:supervisor"):
        return False
    socket = socket_of(conf)
    listens = is_listening(socket) if socket else has_section(conf, "inet_http_server")
    return listens and can_log_in(conf) and control_program(argv) is not None


def takes_programs(conf: str) -> bool:
    """Tells whether we can add a program: an included folder must be on a writable mount."""
    path = program_path(conf, SERVICE)
    if path is None:
        return False
    while not os.path.isdir(path):
        path = os.path.dirname(path)
    return not os.statvfs(path).f_flag & os.ST_RDONLY
