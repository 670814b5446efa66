"""
Converges the daemon's venv. Missing modules of the daemon are added to the one in use. Every other
change is made in a second venv, so that a failure leaves the daemon and its next start unchanged.
"""

from __future__ import annotations

import os
import shutil

from agent.journal import Failed, Run
from agent.paths import CACHE, CURRENT, NEXT_SOURCE, NEXT_VENV, PYTHON, VENV, VENV_RECORD
from agent.python import (
    distributions,
    imported,
    pip_config,
    pip_errors,
    requirements,
    runtime,
    runtime_switch,
    venv,
)
from agent.system import as_user, files, logins, shell

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

NEXT_PYTHON = NEXT_VENV + "/bin/python"
DOWNLOADS = CACHE + "/pip"
# The host ends the whole command after 900 s.
PIP_SECONDS = 720
OUT_OF_TIME = 124


def converge(
    run: Run,
    spec: dict[str, Any],
    ai_service: str,
    mirror: str | None,
    works: Callable[[dict[str, Any]], bool],
) -> bool:
    """`works`: whether the imports need not be tried again. Returns False if there is no venv."""
    wanted = runtime.Wanted(spec, ai_service, reads_next_source=True)
    is_unchanged = works(wanted.spec)
    if not is_unchanged:
        if not run.step("venv", ensure_venv, wanted, mirror):
            return os.path.exists(PYTHON)
        venv.converge(run, wanted.spec, mirror)
    changes = runtime.changes(wanted)
    if not changes:
        runtime_switch.discard()
    elif not run.step("new venv", build, wanted, changes, mirror):
        return True
    python = NEXT_PYTHON if runtime_switch.is_pending() else PYTHON
    if spec.get("trains") and not runtime.has_torch(python, spec["user"]):
        run.note(runtime.NO_TORCH)
    return True


def ask(wanted: runtime.Wanted) -> dict[str, Any]:
    interpreter = wanted.interpreter
    about: dict[str, Any] | None = venv.ask(interpreter, wanted.spec["user"])
    if not about:
        raise Failed(f"{interpreter} does not run")
    if runtime.is_too_old(about["version"]):
        raise Failed(
            f"{interpreter} is Python {about['version']}, and the daemon needs 3.10 or newer: "
            "install a newer one and name it with venv_activate"
        )
    return about


def new_record(wanted: runtime.Wanted, about: dict[str, Any]) -> dict[str, Any]:
    return {
        "base": {key: about[key] for key in ("path", "version", "lib", "system")},
        "interpreter": wanted.interpreter,
        "environment": wanted.environment,
        "searchPath": [],
    }


def ensure_venv(wanted: runtime.Wanted, mirror: str | None) -> tuple[str, str] | None:
    """Makes the venv in place where there is none that a daemon could start on."""
    about = ask(wanted)
    base, record = runtime.load(VENV)["base"], new_record(wanted, about)
    # After an upgrade of the system, the same path may be a Python that does not see the packages.
    is_replaced = base.get("path") == about["path"] and any(
        base[key] != about[key] for key in ("lib", "system")
    )
    # Without this file its interpreter is the system's, and pip would install there.
    is_venv = os.path.exists(VENV + "/pyvenv.cfg")
    if base and is_venv and not is_replaced and venv.ask(PYTHON, wanted.spec["user"]):
        return None
    before = "present" if os.path.lexists(VENV) else "absent"
    venv.create(VENV, wanted.interpreter, about, mirror, wanted.spec["user"])
    runtime.save(VENV, record)
    return before, f"{about['version']} on {about['path']}"


def build(
    wanted: runtime.Wanted, changes: list[dict[str, str]], mirror: str | None
) -> tuple[str, str]:
    runtime_switch.discard()
    live = runtime.load(VENV)
    try:
        record = fill(wanted, live, mirror)
        if is_equivalent(wanted, record, live):
            runtime_switch.discard()
            runtime.save(VENV, record)
        else:
            relocate()
            # pip does not flush what it writes, and the record declares the venv complete.
            shell.run(["sync", "-f", NEXT_VENV], quiet=True)
            runtime.save(NEXT_VENV, record)
    except BaseException:
        runtime_switch.discard()
        raise
    if runtime_switch.is_pending() and not os.path.lexists(CURRENT):
        runtime_switch.use(runtime_switch.identify(NEXT_VENV))
        runtime_switch.prune(None)
        imported.forget()
    return ", ".join(f"{one['what']} {one['is']}" for one in changes), "built"


def is_equivalent(wanted: runtime.Wanted, record: dict[str, Any], live: dict[str, Any]) -> bool:
    """True if a restart would change nothing: the new requirements were satisfied already."""
    if record["base"]["path"] != live["base"]["path"] or runtime.variable_changes(wanted, live):
        return False
    places = [place.replace(VENV, NEXT_VENV, 1) for place in record["searchPath"]]
    # A package from a URL or a folder may have other contents under the same version.
    has_sources = any("/" in line for line in set(record["lines"]) - set(live["lines"]))
    before = distributions.versions(live["searchPath"])
    return not has_sources and distributions.versions(places) == before


def fill(wanted: runtime.Wanted, live: dict[str, Any], mirror: str | None) -> dict[str, Any]:
    """Builds the next venv, and returns its record."""
    about, asked = ask(wanted), wanted.requirements()
    names = requirements.names(asked.shown())
    # pip does not remove what is no longer required, and that would hide the image's packages.
    is_superset = set(requirements.names(live["lines"])) <= set(names)
    if is_superset and about["path"] == live["base"]["path"]:
        shutil.copytree(VENV, NEXT_VENV, symlinks=True, copy_function=link_or_copy)
    else:
        venv.create(NEXT_VENV, wanted.interpreter, about, mirror, wanted.spec["user"])
    if asked.lines:
        install_requirements(wanted, asked, mirror)
    install_own(wanted, names, mirror)
    places = search_path(wanted)
    found = distributions.find(places)
    tracked = distributions.with_dependencies(names, found)
    versions = {name: distributions.version(found[name]) for name in tracked}
    return dict(
        new_record(wanted, about),
        digest=asked.digest(),
        lines=asked.shown(),
        versions={name: version for name, version in versions.items() if version},
        searchPath=[place.replace(NEXT_VENV, VENV, 1).replace(NEXT_SOURCE, "") for place in places],
    )


def link_or_copy(source: str, target: str) -> None:
    """pip replaces files instead of writing into them, so two venvs can share their packages."""
    if source in (VENV + VENV_RECORD, VENV + runtime_switch.ID):
        return
    if not source.endswith((".pth", ".cfg")):
        try:
            return os.link(source, target)
        except OSError:
            pass
    shutil.copy2(source, target)


def search_path(wanted: runtime.Wanted) -> list[str]:
    return list(venv.check(NEXT_PYTHON, [], wanted.spec["user"], "find")[1])


def install_requirements(
    wanted: runtime.Wanted, asked: requirements.Requirements, mirror: str | None
) -> None:
    file = asked.file or logins.REQUIREMENTS
    if asked.file is None:
        files.make_dirs(CACHE)
        text = "\n".join(map(logins.in_requirement, asked.lines))
        files.write(file, text.encode(), 0o600, wanted.spec["user"])
    pip(wanted, ["-r", file], mirror, os.path.dirname(file))


def install_own(wanted: runtime.Wanted, names: list[str], mirror: str | None) -> None:
    """The packages of the daemon and its support services."""
    spec = wanted.spec
    versions = distributions.versions(search_path(wanted))
    for requirement in runtime.outdated(spec, versions).values():
        name = distributions.name_of(requirement)
        if name in names and name in versions:
            found = f"{name} {versions[name]}"
            raise Failed(f"p2p:requirements gives {found}, and the daemon needs {requirement}")
        pip(wanted, [requirement], mirror)
    # An optional module that works now may be one that a support service needs at its next start.
    optional = venv.missing(PYTHON, spec["wanted"], spec["user"])
    modules = {**spec["wanted"], **spec["required"]}
    needed = [name for name in modules if name in spec["required"] or name not in optional]
    absent = venv.missing(NEXT_PYTHON, needed, spec["user"], "find")
    if absent:
        pip(wanted, sorted(modules[name] for name in absent), mirror)
    broken = venv.missing(NEXT_PYTHON, needed, spec["user"])
    # The image's copy may be damaged; a version that the team asked for is not replaced.
    repairs = [
        modules[name] for name in broken if distributions.name_of(modules[name]) not in names
    ]
    if repairs:
        venv.pip(spec, sorted(repairs), mirror, NEXT_PYTHON)
        broken = venv.missing(NEXT_PYTHON, needed, spec["user"])
    if broken:
        raise Failed("; ".join(f"import {name}: {error}" for name, error in sorted(broken.items())))


def pip(wanted: runtime.Wanted, arguments: list[str], mirror: str | None, cwd: str = "/") -> None:
    """Installs what the next venv does not see in a fitting version."""
    command = venv.pip_install(wanted.spec, mirror, NEXT_PYTHON) + ["--cache-dir", DOWNLOADS]
    user = wanted.spec["user"]
    files.make_dirs(DOWNLOADS)
    as_user.give(DOWNLOADS, user)
    # Packages that are built from source need the image's compilers and CUDA.
    variables = dict(wanted.environment, **pip_config.variables(wanted.spec))
    code, output = as_user.pip(command + arguments, user, PIP_SECONDS, variables, cwd)
    if code == OUT_OF_TIME:
        raise Failed(f"pip: {pip_errors.explain(output)}; the next run reuses the downloads")
    files.remove_tree(DOWNLOADS)
    if code:
        raise Failed("pip: " + pip_errors.explain(output))


def relocate() -> None:
    """Scripts name the venv's folder, and editable packages the commit's: both change."""
    paths = files.matching(NEXT_VENV + "/bin/*") + [NEXT_VENV + "/pyvenv.cfg"]
    for name in ("*.pth", "*.egg-link", "__editable__*.py"):
        paths += files.matching(f"{NEXT_VENV}/lib/*/site-packages/{name}")
    for path in paths:
        if os.path.islink(path) or not os.path.isfile(path) or os.path.getsize(path) > 1 << 20:
            continue
        data = files.read(path)
        moved = data.replace(NEXT_VENV.encode(), VENV.encode()).replace(NEXT_SOURCE.encode(), b"")
        if moved != data and b"\0" not in data:
            files.write(path, moved, os.stat(path).st_mode & 0o777)
