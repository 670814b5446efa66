"""
Compares the daemon's venv with the desired one: its interpreter, its packages, and the environment
variables of the container image. Each venv has a JSON record of what it was built from, so the
comparison needs no pip. In a record, `base` describes the Python that the venv was created from.
"""

from __future__ import annotations

import contextlib
import json
import os

from agent import state
from agent.journal import Failed
from agent.machine import inspection
from agent.paths import CACHE, NEXT_SOURCE, NEXT_VENV, PREVIOUS_VENV, PYTHON, VENV, VENV_RECORD
from agent.python import (
    distributions,
    image,
    local_packages,
    requirements,
    venv,
    venv_damage,
    work_packages,
)
from agent.system import contents, files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any, Literal, TypedDict

    class VenvRecord(TypedDict, total=False):
        """Says what a venv was built from. Earlier versions wrote fewer keys."""

        base: dict[str, str]
        interpreter: str | None
        environment: dict[str, str]
        searchPath: list[str]
        digest: str | None
        lines: list[str]
        versions: dict[str, str]
        sources: str
        objects: dict[str, str]
        # Maps each attempt at another torch that has failed to the reason (torch_choice.py).
        torchRefused: dict[str, Literal["absent", "broken"]]
        # Is set if the venv was built only for another torch, which nobody has asked for.
        torchAttempt: str


OLDEST_PYTHON = (3, 10)


class Wanted:
    """Describes the desired venv. `ai_service` is the daemon's folder in the git checkout."""

    def __init__(
        self,
        spec: dict[str, Any],
        ai_service: str,
        reads_next_source: bool = False,
    ) -> None:
        self.reads_next_source = reads_next_source
        self.is_mac = spec.get("isMac", False)
        is_container = not self.is_mac and (spec.get("container") or inspection.init() != "systemd")
        self.ai_service = ai_service
        self.environment = image.environment() if is_container else {}
        interpreter = spec["interpreter"]
        if not interpreter.startswith("/"):
            paths = image.pythons(self.environment) if is_container else []
            found = choose_python(paths, spec["user"], bool(spec.get("trains"))) if paths else None
            interpreter = found or venv.resolve(interpreter) or interpreter
        self.interpreter: str = interpreter
        self.spec: dict[str, Any] = dict(spec, interpreter=interpreter)

    def pip_folder(self, asked: requirements.Requirements) -> str:
        """Returns the folder in which pip runs, and from which it resolves relative paths."""
        folder = os.path.dirname(asked.file) if asked.file else CACHE
        if not self.is_mac:
            return folder
        return NEXT_SOURCE + self.ai_service if folder.startswith(NEXT_SOURCE) else self.ai_service

    def staged_checkout(self) -> str | None:
        return local_packages.staged_checkout(self.ai_service) if self.reads_next_source else None

    def pip_lines(self, asked: requirements.Requirements) -> list[str]:
        """Returns the lines for pip, whose absolute paths lead to the fetched commit too."""
        top = self.staged_checkout()
        return [local_packages.with_staged_path(line, top) for line in asked.lines]

    def local(self, asked: requirements.Requirements) -> local_packages.LocalPackages:
        lines, folder = self.pip_lines(asked), self.pip_folder(asked)
        return local_packages.LocalPackages(lines, folder, self.ai_service, self.spec["user"])

    def code_folder(self) -> str:
        """Returns `ai_service`, or its copy in the fetched commit if that is not checked out."""
        fetched = NEXT_SOURCE + self.ai_service
        return fetched if self.reads_next_source and os.path.isdir(fetched) else self.ai_service

    def requirements(self) -> requirements.Requirements:
        folder = self.code_folder()
        setting, top = self.spec.get("requirements"), self.staged_checkout()
        try:
            return requirements.read(
                setting, folder, lambda path: local_packages.staged_path(path, top)
            )
        except Failed as error:
            raise Failed(str(error).replace(NEXT_SOURCE, "")) from None

    def sources(self, lines: list[str]) -> str:
        """Returns a digest of the package sources: the index, and URLs and options in `lines`."""
        index = self.spec["index"] if lines else None
        return str(files.digest_of([index, requirements.sources(lines)]))


def fitness(python: str, user: str) -> tuple[bool, bool]:
    """Tells whether the daemon can run on an interpreter, and if so, whether that has torch."""
    about = venv.ask(python, user)
    runs = bool(about) and not is_too_old(about["version"])
    return runs, runs and has_torch(python, user)


def choose_python(paths: list[str], user: str, trains: bool) -> str | None:
    """
    Returns the fittest of an image's interpreters, or the first of equals. A change restarts the
    daemon, so the one in use stays, unless the host should train and only another one has torch.
    """
    if len(paths) < 2:
        return next(iter(paths), None)
    record = load(VENV)
    recorded = record.get("interpreter") or record["base"].get("path")
    version = record["base"].get("version")
    if recorded not in paths or (version and is_too_old(version)):
        return max(paths, key=lambda path: fitness(path, user))
    if not trains or has_torch(PYTHON, user):
        return str(recorded)
    return next((one for one in paths if one != recorded and all(fitness(one, user))), recorded)


def load(folder: str) -> VenvRecord:
    """Returns a venv's record. For the active venv, two fields come from the agent's state."""
    record: VenvRecord = {"environment": {}, "digest": None, "lines": [], "versions": {}}
    try:
        record.update(json.loads(files.text_of(folder + VENV_RECORD)))
    except (TypeError, ValueError):
        record["interpreter"] = None
    if folder == VENV:
        saved = state.load()
        record.update({"base": saved.get("venv", {}), "searchPath": saved["searchPath"]})
    return record


def save(folder: str, record: Mapping[str, Any]) -> None:
    files.write(folder + VENV_RECORD, json.dumps(record, sort_keys=True).encode())
    if folder == VENV:
        state.update(venv=record["base"], searchPath=record["searchPath"])


def refuse_torch(attempt: str) -> None:
    """Keeps later builds from repeating this attempt at another torch."""
    record = load(VENV)
    save(VENV, {**record, "torchRefused": {**record.get("torchRefused", {}), attempt: "broken"}})


def has_other_sources(wanted: Wanted, asked: requirements.Requirements, record: VenvRecord) -> bool:
    """Tells whether the package sources have changed. Returns False if none were recorded."""
    lines = requirements.with_former_wheels(asked.lines, record.get("lines", []))
    return record.get("sources") not in (None, wanted.sources(lines))


def has_same_sources(wanted: Wanted, live: VenvRecord) -> bool:
    """Tells whether the package sources are unchanged. If not, equal versions may still differ."""
    asked = wanted.requirements()
    lines = requirements.with_former_wheels(asked.shown(), live["lines"])
    if requirements.sources(lines) != requirements.sources(live["lines"]):
        return False
    return not (live["lines"] and has_other_sources(wanted, asked, live))


def changed_packages(
    wanted: Wanted, asked: requirements.Requirements, record: VenvRecord
) -> list[local_packages.Package]:
    """Returns the packages of the checkout that differ from those that a venv was built with."""
    local = wanted.local(asked)
    if not local.packages or "objects" not in record:
        return []
    return local.changed(record["objects"], distributions.versions(record["searchPath"]))


def is_pending() -> bool:
    """Tells whether a new venv has been built on which the daemon has not yet run healthily."""
    is_waiting = os.path.exists(NEXT_VENV + VENV_RECORD) or os.path.isdir(PREVIOUS_VENV)
    return is_waiting or bool(state.load().get("hasReplacedVenv"))


def is_too_old(version: str) -> bool:
    return distributions.numbers(version) < OLDEST_PYTHON


def drift(what: str, want: str, found: str, **more: str) -> dict[str, str]:
    return {"what": what, "want": want, "is": found, **more}


def interpreter_changes(wanted: Wanted, record: VenvRecord) -> list[dict[str, str]]:
    base = record["base"]
    if not base:
        return [drift("python", wanted.interpreter, "unknown")]
    if wanted.interpreter not in (record.get("interpreter"), base["path"]):
        # The wanted path may be a wrapper for the recorded interpreter, such as a pyenv shim.
        about = venv.ask(wanted.interpreter, wanted.spec["user"])
        if not about or about["path"] != base["path"]:
            return [drift("python", wanted.interpreter, base["path"])]
    if is_too_old(base["version"]):
        return [drift("python", "3.10 or newer", base["version"])]
    return []


def daemon_variables() -> dict[str, str]:
    command = [PYTHON, "scripts/p2p_orchestrator.py"]
    pids = [pid for pid, argv in inspection.processes() if argv[:2] == command]
    return image.process_variables(min(pids)) if pids else {}


def recorded_variables(wanted: Wanted, recorded: dict[str, str]) -> dict[str, str]:
    """
    Returns a record's variables for a comparison. Older agents also recorded library folders that
    the image removes. That alone is not worth a restart, so those stay until the next new venv.
    """
    if image.libraries_of(recorded) == image.libraries_of(wanted.environment):
        return recorded
    return image.without_libraries(recorded, image.removed_libraries(image.container_processes()))


def variable_changes(wanted: Wanted, record: VenvRecord) -> list[dict[str, str]]:
    found, recorded = wanted.environment, recorded_variables(wanted, record["environment"])
    names = sorted(name for name in {*found, *recorded} if found.get(name) != recorded.get(name))
    # Skip values that the daemon has already, as after a container restart with different GPUs.
    running = daemon_variables() if names else {}
    return [
        drift(f"image's {name}", found.get(name, "unset"), recorded.get(name, "unset"))
        for name in names
        if name not in found or name not in recorded or found[name] != running.get(name)
    ]


def outdated(spec: dict[str, Any], versions: dict[str, str | None]) -> dict[str, str]:
    """Returns the requirement of each of the daemon's packages that is too old, by module."""
    result = {}
    for module, requirement in spec["required"].items():
        minimum = distributions.numbers(requirement.partition(">=")[2])
        if distributions.numbers(versions.get(distributions.name_of(requirement)) or "") < minimum:
            result[module] = requirement
    return result


def package_changes(wanted: Wanted, record: VenvRecord) -> list[dict[str, str]]:
    spec = wanted.spec
    folders = record["searchPath"] or venv.check(PYTHON, [], spec["user"], "find")[1]
    versions = distributions.versions(folders)
    changes = []
    for module, requirement in outdated(spec, versions).items():
        name = distributions.name_of(requirement)
        # Report only outdated packages. A missing one is added in place, and needs no new venv.
        if name in versions or not venv.missing(PYTHON, [module], spec["user"], "find"):
            changes.append(drift(name, requirement, versions.get(name) or "of unknown version"))
    try:
        asked = wanted.requirements()
    except Failed as error:
        return [*changes, drift("requirements", "readable", str(error))]
    if asked.digest() != record["digest"]:
        detail = contents.edits("\n".join(record["lines"]), "\n".join(asked.shown()))
        found = "edited" if record["digest"] else "not installed"
        changes.append(drift("requirements", "installed", found, detail=detail))
    elif has_other_sources(wanted, asked, record):
        changes.append(drift("requirements", "installed", "from another index"))
    else:
        for one in changed_packages(wanted, asked, record):
            changes.append(drift(f"package {os.path.basename(one.path)}", "installed", "edited"))
    for name, version in sorted(record["versions"].items()):
        if versions.get(name) != version:
            changes.append(drift(f"package {name}", version, versions.get(name) or "absent"))
    return changes


def changes(wanted: Wanted) -> list[dict[str, str]]:
    """Returns how the venv in use differs from the wanted one."""
    record = load(VENV)
    found = interpreter_changes(wanted, record)
    return found + package_changes(wanted, record) + variable_changes(wanted, record)


def packages_in_use() -> str | None:
    """Identifies the interpreter and the requirements that the active venv was built from."""
    record = load(VENV)
    interpreter = record.get("interpreter")
    return str(files.digest_of([interpreter, record["digest"]])) if interpreter else None


def packages_of(wanted: Wanted) -> str | None:
    """Returns what `packages_in_use` would be with that venv, or None if that cannot be told."""
    try:
        return str(files.digest_of([wanted.interpreter, wanted.requirements().digest()]))
    except Failed:
        return None


def has_torch(python: str, user: str) -> bool:
    if python == PYTHON and not may_have_torch(user):
        return False
    return not venv.missing(python, ["torch"], user, "find")


def may_have_torch(user: str) -> bool:
    """Checks cheaply for a file named like torch on the search path, without starting Python."""
    folders = places_of(VENV, user)
    return not folders or any(files.matching(folder + "/*torch*") for folder in folders)


def places_of(folder: str, user: str) -> list[str]:
    """Returns where a venv finds packages, or nothing if that is not recorded."""
    record = load(folder)
    places = [place.replace(VENV, folder, 1) for place in record["searchPath"]]
    if not places or not record["base"].get("system"):
        return places
    # The user's own folder joins the search path only once it exists.
    series = record["base"]["version"].rpartition(".")[0]
    return [*places, f"{files.account(user).pw_dir}/.local/lib/python{series}/site-packages"]


def runs_loop() -> bool:
    commands = (" ".join(argv) for _, argv in inspection.processes() if argv[0] == PYTHON)
    return any("master_loop" in command for command in commands)


def named_paths(request: dict[str, Any], top: str) -> list[str]:
    """
    Returns the paths, from the checkout's root `top`, that the running commit's requirements name.
    Another commit can only name others by changing one of these.
    """
    if "requirements" not in request.get("python", {}):
        return []
    is_mac = request.get("manager") == "launchd"
    wanted = Wanted(dict(request["python"], isMac=is_mac), request["aiServicePath"])
    try:
        asked = wanted.requirements()
    except Failed:
        return []
    local = wanted.local(asked)
    paths = [*asked.lists, *(path for one in local.packages for path in one.counted())]
    keys = map(local.key, local.packages)
    code = local_packages.editable_code(keys, wanted.ai_service, top, request["daemonPaths"])
    return local_packages.in_checkout(paths, top) + code


def fact(request: dict[str, Any]) -> dict[str, Any]:
    if not os.path.exists(PYTHON):
        return {"changes": [], "isPending": False}
    spec = request.get("python")
    if spec and request.get("manager") == "launchd":
        # Unless the inventory names an interpreter, the installer has chosen one.
        chosen = None if spec["interpreter"].startswith("/") else load(VENV).get("interpreter")
        spec = dict(spec, interpreter=chosen or spec["interpreter"], isMac=True)
    found = changes(Wanted(spec, request["aiServicePath"])) if spec else []
    damaged = venv_damage.find(VENV, is_quick=True) if spec else []
    if damaged:
        found.insert(0, drift("venv", "intact", venv_damage.describe(damaged), fault="damaged"))
    places = places_of(VENV, request["user"])
    more: dict[str, object] = {}
    if not found:
        needs = (spec or request).get("needs", {})
        lacks = work_packages.lacking(needs, places, request["aiServicePath"])
        if "loop" in lacks and not spec and not runs_loop():
            del lacks["loop"]
        more["lacks"] = lacks
    if spec and found:
        more["packages"] = packages_of(Wanted(spec, request["aiServicePath"]))
    if spec and "commit" not in request and "file" in spec.get("requirements", {}):
        # `found` says so if the file cannot be read.
        with contextlib.suppress(Failed):
            more["requirements"] = (
                Wanted(spec, request["aiServicePath"]).requirements().digest() or ""
            )
    return {"changes": found[:32], "isPending": is_pending(), **more}
