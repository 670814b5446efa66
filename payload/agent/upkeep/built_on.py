"""
A running daemon does not notice that a file which it needs to start is gone, until its next restart
fails. This detects such changes while it still runs.
Example: Somebody uninstalls aiohttp on w1. `fleet status` reports that a file is gone.
Rules: payload/README.md

`pulumi up` checks that the daemon's packages and sources can be imported, and records a stamp
(mode, owner, size, mtime) of each file involved. The read-only probe behind previews and `fleet
status` only compares the stamps. The record has two parts: "packages" and "sources".
"""

from __future__ import annotations

import json
import os

from agent import state
from agent.guards import guards
from agent.journal import Failed, Run, say
from agent.paths import PYTHON, STATE
from agent.python import imported, runtime_switch, venv
from agent.release import release, versions
from agent.system import files, shell
from agent.upkeep import start_check

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

RECORD = STATE + "/built-on.json"
# The cache of each source file's imports is kept out of RECORD, which every probe has to read.
IMPORTS_CACHE = STATE + "/parsed-imports.json"
ENTRY = "scripts/p2p_orchestrator.py"
PART_LABELS = {"packages": "interpreter and packages", "sources": "sources and their imports"}


def stamp(path: str) -> list[int] | None:
    """Fingerprints a file, without inode and ctime, which change when a container is recreated."""
    try:
        info = os.stat(path)
    except OSError:
        return None
    if info.st_mode & 0o170000 == 0o040000:
        return [info.st_mode, info.st_uid]
    return [info.st_mode, info.st_uid, info.st_size, info.st_mtime_ns]


def stamps(paths: list[str]) -> dict[str, list[int]]:
    found = {path: stamp(path) for path in [*paths, *imported.folders_above(paths)]}
    return {path: one for path, one in found.items() if one}


def changed(part: dict[str, Any]) -> list[str]:
    return [path for path, known in part["stamps"].items() if stamp(path) != known]


def load(path: str = RECORD) -> dict[str, Any]:
    try:
        return dict(json.loads(files.text_of(path)))
    except (TypeError, ValueError):
        return {}


def save(name: str, part: dict[str, Any]) -> None:
    files.write(RECORD, json.dumps({**load(), name: part}).encode(), 0o600)


def drift(name: str, part: dict[str, Any] | None) -> list[dict[str, str]]:
    item = {"what": PART_LABELS[name], "want": "known to start", "part": name}
    if part is None:
        return [{**item, "is": "not checked yet"}]
    # Missing files come first, because `fleet status` reports them as a fault.
    paths = sorted(changed(part), key=lambda path: (stamp(path) is not None, path))
    if not paths:
        return []
    is_gone = stamp(paths[0]) is None
    first = f"{paths[0][-240:]} {'is gone' if is_gone else 'was changed'}"
    more = f", one of {len(paths)} files that differ" if len(paths) > 1 else ""
    return [{**item, "is": first + more, "startFile": "gone" if is_gone else "changed"}]


def changes(venv_facts: dict[str, Any]) -> list[dict[str, str]]:
    """Returns changed files as drift, unless no release was healthy yet or a new venv is due."""
    if venv_facts.get("changes") or venv_facts.get("isPending") or not state.load()["good"]:
        return []
    record = load()
    return [item for name in PART_LABELS for item in drift(name, record.get(name))]


def worth_watching(paths: list[str]) -> list[str]:
    """Selects the paths to watch. Of the standard library's sources, only os.py is watched."""
    stdlib_dirs = tuple(path[: -len("os.py")] for path in paths if is_standard_os(path))
    return [
        path
        for path in paths
        if path.startswith("/")
        and not path.endswith((".pyc", *(guard.module + ".pth" for guard in guards.ALL)))
        and (
            is_standard_os(path)
            or "-packages/" in path
            or not (path.startswith(stdlib_dirs) and path.endswith(".py"))
        )
    ]


def is_standard_os(path: str) -> bool:
    return path.endswith("/os.py") and "-packages/" not in path


def import_packages(modules: dict[str, list[str]], user: str) -> list[str]:
    """Imports the daemon's packages, and returns the files that were loaded. Raises Failed."""
    names = modules["required"] + modules["wanted"]
    lacking, _, used = venv.check(PYTHON, names, user, bytecode=venv.own_bytecode(user))
    errors = [f"import {name}: {lacking[name]}" for name in modules["required"] if name in lacking]
    if errors:
        raise Failed("; ".join(errors))
    return list(used)


def record_packages(modules: dict[str, list[str]], user: str, used: list[str] | None) -> None:
    paths = worth_watching(import_packages(modules, user) if used is None else used)
    save("packages", {"stamps": stamps([*paths, PYTHON]), "modules": modules, "user": user})


def just_imported() -> list[str] | None:
    """Returns the files that the `prepare` phase has imported, or None if a package is missing."""
    try:
        return list(json.loads(files.text_of(imported.RECORD))[0])
    except ValueError:
        return None


def check_packages(python: dict[str, Any]) -> tuple[str, str] | None:
    modules = {key: sorted(python[key]) for key in ("required", "wanted")}
    part = load().get("packages")
    if part and (part["modules"], part["user"]) == (modules, python["user"]) and not changed(part):
        return None
    record_packages(modules, python["user"], just_imported())
    return ("changed", "import") if part else None


def source_of(module: Any) -> str:
    return str(module.__loader__.get_source(module.__name__))


def walk_sources(content: dict[str, Any], known: list[str], python: str = PYTHON) -> dict[str, Any]:
    launch = content["launch"]
    # The script is passed as text, because the daemon's interpreter cannot import the agent.
    script = source_of(start_check)
    request = {"folder": launch["workingDirectory"], "entry": ENTRY, "known": known}
    request["parsed"] = load(IMPORTS_CACHE).get(content["user"], {})
    code, output = shell.run(
        [python, "-Bc", script],
        timeout=120,
        user=content["user"],
        env=shell.environment(PYTHONPATH=launch["environment"].get("PYTHONPATH", "")),
        stdin=json.dumps(request).encode(),
        quiet=True,
    )
    if code:
        raise Failed(f"{python} as {content['user']}: {shell.last_words(output)}")
    found = dict(json.loads(output.splitlines()[-1]))
    files.write(IMPORTS_CACHE, json.dumps({content["user"]: found.pop("parsed")}).encode(), 0o600)
    return found


def check_sources(has_started: bool = False) -> tuple[str, str] | None:
    """Checks and records the sources. Faults raise Failed, unless the daemon has just started."""
    content, part = release.load(release.current()), load().get("sources")
    location = [content["launch"]["workingDirectory"], content["user"]]
    if part and part["place"] != location:
        part = None
    if part and not changed(part):
        return None
    found = walk_sources(content, part["known"] if part else [])
    # Imports that were unresolved at the first check, or at a healthy start, are tolerated later.
    # `harmless` lists such imports of missing modules, and `provided` those of unknown packages.
    harmless = found["missing"] if has_started or not part else part["harmless"]
    faults = found["faults"] + [one for one in found["missing"] if one not in harmless]
    provided = sorted(found["unknown"]) if has_started or not part else part.get("provided", [])
    faults += [
        f"{path} imports {name}, which is not installed"
        for name, path in sorted(found["unknown"].items())
        if name not in provided
    ]
    if faults and not has_started:
        more = f" (and {len(faults) - 1} more)" if len(faults) > 1 else ""
        raise Failed(
            f"the daemon could not start again: {faults[0]}{more}. Restore that "
            "(`git status` there shows local changes), then run `up` again"
        )
    watched = stamps(worth_watching(found["files"]))
    record = {"stamps": watched, "known": found["known"], "harmless": harmless, "place": location}
    save("sources", dict(record, provided=provided))
    return ("changed", "can be imported") if part else None


def keeps_sources(spec: dict[str, Any]) -> bool:
    """Tells whether the deployment keeps the sources. Outgoing sources need not be checked."""
    digest = release.current()
    if not state.load()["good"] or not release.intact(digest) or runtime_switch.is_pending():
        return False
    content = release.load(digest)
    location = content["launch"]["workingDirectory"], content["user"]
    is_same_commit = not spec["source"] or spec["source"]["commit"] == versions.commit_of(digest)
    return bool(location == (spec["aiServicePath"], spec["python"]["user"]) and is_same_commit)


def converge(run: Run, spec: dict[str, Any]) -> None:
    """Checks the packages and the sources, after `prepare` has repaired what it can."""
    if run.error is not None:
        return
    if runtime_switch.is_pending():
        # The empty stamp never matches, so `refresh` checks the new venv once it is in use.
        modules = {key: sorted(spec["python"][key]) for key in ("required", "wanted")}
        part = {"stamps": {PYTHON: []}, "modules": modules, "user": spec["python"]["user"]}
        save("packages", part)
    elif not run.step("packages", check_packages, spec["python"]):
        return
    if keeps_sources(spec):
        run.step("sources", check_sources)


def refresh(run: Run) -> None:
    """Updates the record after a restart. A failure is only logged, and shows as drift later."""
    from agent.python import torch_gpu

    if run.outcome in ("deferred", "blocked") or not state.load()["good"]:
        return
    has_started = any(step["name"] == "service health" for step in run.steps) and not run.error
    part = load().get("packages")
    try:
        torch_gpu.refresh()
        if part and changed(part):
            record_packages(part["modules"], part["user"], None)
        if release.intact(release.current()):
            check_sources(has_started)
    except (Failed, OSError) as error:
        say("not recorded as able to start:", error)
