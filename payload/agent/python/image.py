"""
Finds the Python, search paths and GPU environment variables that a container image provides. An SSH
login often lacks them, so they are merged from running processes and from parsed profile files.
"""

from __future__ import annotations

import os

from agent import state
from agent.machine import inspection
from agent.paths import BASE
from agent.release.launcher import ABOUT_MACHINE, SECRET_WORDS
from agent.system import assignments, files
from agent.system.shell import PATH

SYSTEM_PATH = PATH.split(":")
# Linux distributions add these folders to a login's PATH, so they do not come from the image.
IGNORED = ("/usr/games", "/usr/local/games", "/snap/bin")
# The GPU providers RunPod and Vast.ai save the container's environment in the first two files.
FILES = ("/etc/rp_environment", "/etc/environment", "/etc/profile.d/*.sh")
# Images activate these environments only in interactive shells.
USUAL_PREFIXES = ("/venv/main", "/opt/conda", "/opt/venv")
# A child of process 1 that started within this time is the container's command.
START_SECONDS = 10


def is_allowed(name: str) -> bool:
    return name.startswith(ABOUT_MACHINE) and not any(word in name for word in SECRET_WORDS)


def process_variables(pid: int) -> dict[str, str]:
    """Returns a process's environment. It is empty if setproctitle overwrote it, as in sshd."""
    text = (inspection.quiet_read(f"/proc/{pid}/environ") or b"").decode("utf-8", "replace")
    pairs = (entry.partition("=") for entry in text.split("\0"))
    return {name: value for name, equals, value in pairs if equals and name.isidentifier()}


def owner_of(pid: int) -> int | None:
    try:
        return os.stat(f"/proc/{pid}").st_uid
    except OSError:
        return None


def container_processes() -> list[int]:
    """Returns the container's supervisord, its main command, and process 1."""
    began = inspection.stat_of(1)[1] or 0
    supervisors, children = [], []
    for pid, argv in inspection.processes():
        # Another user's process must not choose the Python that root runs.
        if any(BASE in word for word in argv) or owner_of(pid) not in (0, owner_of(1)):
            continue
        parent, started = inspection.stat_of(pid)
        if "supervisord" in [os.path.basename(word) for word in argv[:3]]:
            supervisors.append(pid)
        elif parent == 1 and started - began < START_SECONDS and not inspection.service_of(pid):
            children.append(pid)
    # systemd-nspawn's stub may still show the variables of whoever started the container.
    is_stub = b"stubinit" in (inspection.quiet_read("/proc/1/comm") or b"")
    return sorted(supervisors)[:1] + sorted(children)[:1] + ([] if is_stub else [1])


def of_files() -> list[dict[str, str]]:
    """Returns the variables of each of FILES. A file may refer to those of the files before it."""
    found: list[dict[str, str]] = []
    known: dict[str, str] = {}
    for pattern in FILES:
        group = []
        for path in sorted(files.matching(pattern)):
            text = (inspection.quiet_read(path) or b"").decode("utf-8-sig", "replace")
            # The search paths are joined later, so each file starts with the system's.
            group.append(parse(text, path, dict(known, PATH=PATH, LD_LIBRARY_PATH="")))
            known.update(group[-1])
        # As in a login, the last of the scripts that set a variable wins.
        last = {name: known[name] for one in group for name in one if is_allowed(name)}
        last.pop("LD_LIBRARY_PATH", None)
        found += [last, *group]
    return found


def parse(text: str, path: str, known: dict[str, str]) -> dict[str, str]:
    """Returns a file's variables, without those whose value is not known."""
    if os.path.basename(path) == "environment":
        variables, unusable = assignments.of_environment(text, known), "$`\0"
    else:
        variables, unusable = assignments.of_script(text, known), "\0"
    return {name: value for name, value in variables.items() if set(unusable).isdisjoint(value)}


def sources(pids: list[int]) -> list[dict[str, str]]:
    """Returns every environment found on this host, the most authoritative first."""
    found = [*map(process_variables, pids), *of_files()]
    return [*found, dict(os.environ), state.load().get("startEnvironment", {})]


def remember_start() -> None:
    """Saves the environment of the container's start script, which a later login may lack."""
    state.update(startEnvironment=merge([dict(os.environ)]))


def folders_of(value: str) -> list[str]:
    folders = [os.path.normpath(folder) for folder in value.split(":") if folder.startswith("/")]
    return [folder for folder in folders if folder not in IGNORED and not folder.startswith(BASE)]


def search_path(found: list[dict[str, str]]) -> list[str]:
    """Merges the PATHs. Each extra folder stays before or after the system folders, as it was."""
    before: list[str] = []
    after: list[str] = []
    for variables in found:
        prefixes = [variables.get(name) for name in ("VIRTUAL_ENV", "CONDA_PREFIX")]
        active = [f"{prefix}/bin" for prefix in prefixes if prefix]
        is_after = False
        for folder in folders_of(":".join([*active, variables.get("PATH", "")])):
            is_after = is_after or folder in ("/usr/bin", "/bin")
            if folder not in SYSTEM_PATH:
                (after if is_after else before).append(folder)
    if python_in(before) is None:
        before[:0] = [f"{prefix}/bin" for prefix in USUAL_PREFIXES if has_torch(prefix)][:1]
    return list(dict.fromkeys(before + SYSTEM_PATH + after))


def has_torch(prefix: str) -> bool:
    sites = files.matching(f"{prefix}/lib/python3*/site-packages")
    return any(os.path.exists(f"{site}/{name}") for site in sites for name in ("torch", "torch.py"))


def python_in(folders: list[str], name: str = "python3") -> str | None:
    paths = [f"{folder}/{name}" for folder in folders]
    return next((path for path in paths if os.path.isfile(path) and os.access(path, os.X_OK)), None)


def pythons(variables: dict[str, str]) -> list[str]:
    """Returns the image's `python3`, and its `python` if that is another interpreter."""
    folders = folders_of(variables.get("PATH", PATH))
    found = [path for path in (python_in(folders), python_in(folders, "python")) if path]
    # The folder counts too, because a venv's Python is the same file as its base.
    distinct = {(os.path.dirname(path), os.path.realpath(path)) for path in found}
    return found[: len(distinct)]


def merge(found: list[dict[str, str]]) -> dict[str, str]:
    """Merges the allowed variables. PATH is included only if it has non-system folders."""
    merged = {
        name: value
        for variables in reversed(found)
        for name, value in variables.items()
        if is_allowed(name) and name != "LD_LIBRARY_PATH"
    }
    libraries = folders_of(":".join(variables.get("LD_LIBRARY_PATH", "") for variables in found))
    if libraries:
        merged["LD_LIBRARY_PATH"] = ":".join(dict.fromkeys(libraries))
    folders = search_path(found)
    if folders != SYSTEM_PATH:
        merged["PATH"] = ":".join(folders)
    return merged


def libraries_of(variables: dict[str, str]) -> list[str]:
    return folders_of(variables.get("LD_LIBRARY_PATH", ""))


def removed_libraries(pids: list[int]) -> set[str]:
    """
    Returns the library folders that the container started with, and that its boot scripts keep from
    its programs. Vast.ai's do that with the CUDA toolkit, which can hide torch's own libraries.
    """
    if not pids:
        return set()
    program, start = process_variables(pids[0]), process_variables(pids[-1])
    # A program that was given a clean environment, as by `service` or sudo, proves nothing.
    names = set(filter(is_allowed, start)) - {"LD_LIBRARY_PATH"} or start.keys() & {"HOSTNAME"}
    if not program or (names and names.isdisjoint(program)):
        return set()
    return set(libraries_of(start)) - set(libraries_of(program))


def without_libraries(variables: dict[str, str], removed: set[str]) -> dict[str, str]:
    kept = ":".join(folder for folder in libraries_of(variables) if folder not in removed)
    others = {name: value for name, value in variables.items() if name != "LD_LIBRARY_PATH"}
    return dict(others, LD_LIBRARY_PATH=kept) if kept else others


def environment() -> dict[str, str]:
    pids = container_processes()
    return without_libraries(merge(sources(pids)), removed_libraries(pids))
