"""
Converges the daemon's venv. Missing modules of the daemon are added to the one in use. Every other
change is made in a second venv, so that a failure leaves the daemon and its next start unchanged.
"""

from __future__ import annotations

import json
import os
import shutil

from agent.journal import Failed, Run
from agent.paths import CACHE, CURRENT, NEXT_SOURCE, NEXT_VENV, PYTHON, VENV, VENV_RECORD
from agent.python import (
    distributions,
    downloads,
    imported,
    pip_config,
    pip_errors,
    requirements,
    runtime,
    runtime_switch,
    torch_gpu,
    venv,
)
from agent.system import as_user, files, logins, shell

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

NEXT_PYTHON = NEXT_VENV + "/bin/python"
# The record of a finished venv that must not be switched to.
HELD_RECORD = NEXT_VENV + "/p2p-fleet.held.json"
# The host ends the whole command after 900 s.
PIP_SECONDS = 720
PIP_SECONDS_ON_MAC = 3600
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
        keep_venv(wanted)
    elif not run.step("new venv", build, wanted, changes, mirror):
        return True
    folder = NEXT_VENV if runtime_switch.is_pending() else VENV
    if spec.get("trains") and not runtime.has_torch(folder + "/bin/python", spec["user"]):
        run.note(runtime.NO_TORCH)
    warning = torch_gpu.check(torch_gpu.Torch(folder, runtime.load(folder), spec["user"]))
    if warning:
        run.note(warning)
    return True


def keep_venv(wanted: runtime.Wanted) -> None:
    """Where the venv in use is the wanted one."""
    runtime_switch.discard()
    downloads.discard()
    runtime.adopt_sources(wanted)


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
) -> tuple[str, str] | None:
    """Returns None if an earlier run has built it."""
    kept = finished(wanted)
    record = kept or build_anew(wanted, mirror)
    if record:
        offer(record, wanted.spec["user"])
    if runtime_switch.is_pending() and not os.path.lexists(CURRENT):
        switch_now()
    return None if kept else (", ".join(f"{one['what']} {one['is']}" for one in changes), "built")


def switch_now() -> None:
    """Where no release can be rolled back to."""
    if os.path.isdir(VENV):
        # With an ID it is moved aside, which is quicker than to remove it first.
        runtime_switch.identify(VENV)
    runtime_switch.use(runtime_switch.identify(NEXT_VENV))
    runtime_switch.prune(None)
    imported.forget()


def finished(wanted: runtime.Wanted) -> dict[str, Any] | None:
    """The record of the next venv, if that is the wanted one and still works."""
    try:
        record = json.loads(files.text_of(NEXT_VENV + VENV_RECORD) or files.text_of(HELD_RECORD))
        asked = wanted.requirements()
        fresh = dict(new_record(wanted, ask(wanted)), **asked_record(wanted, asked))
    except (Failed, ValueError):
        return None
    if any(record.get(key) != fresh[key] for key in fresh if key != "searchPath"):
        return None
    lacking, places, _ = venv.check(NEXT_PYTHON, needed_modules(wanted), wanted.spec["user"])
    versions = distributions.versions(places)
    is_whole = places and not lacking and record["versions"].items() <= versions.items()
    return dict(record) if is_whole and not runtime.outdated(wanted.spec, versions) else None


def build_anew(wanted: runtime.Wanted, mirror: str | None) -> dict[str, Any] | None:
    """Returns the next venv's record; None where the venv in use will do."""
    runtime_switch.discard()
    live = runtime.load(VENV)
    try:
        record = fill(wanted, live, mirror)
        downloads.discard()
        if is_equivalent(wanted, record, live):
            runtime_switch.discard()
            runtime.save(VENV, record)
            return None
        relocate()
        # pip does not flush what it writes, and the record declares the venv complete.
        shell.run(["sync", "-f", NEXT_VENV], quiet=True)
        files.write(HELD_RECORD, json.dumps(record, sort_keys=True).encode())
    except BaseException:
        runtime_switch.discard()
        raise
    return record


def offer(record: dict[str, Any], user: str) -> None:
    """Lets `activate` switch to the next venv, unless jobs would lose the GPU."""
    if runtime_switch.is_pending():
        os.rename(NEXT_VENV + VENV_RECORD, HELD_RECORD)
    torch_gpu.hold_if_lost(record, user)
    os.rename(HELD_RECORD, NEXT_VENV + VENV_RECORD)


def has_same_sources(wanted: runtime.Wanted, live: dict[str, Any]) -> bool:
    """If not, a package may have other contents under the same version."""
    asked = wanted.requirements()
    if requirements.sources(asked.shown()) != requirements.sources(live["lines"]):
        return False
    return not (live["lines"] and runtime.has_other_sources(wanted, asked, live))


def is_equivalent(wanted: runtime.Wanted, record: dict[str, Any], live: dict[str, Any]) -> bool:
    """True if a restart would change nothing: the new requirements were satisfied already."""
    if record["base"]["path"] != live["base"].get("path") or runtime.variable_changes(wanted, live):
        return False
    places = [place.replace(VENV, NEXT_VENV, 1) for place in record["searchPath"]]
    is_same = installed(places, NEXT_VENV) == installed(live["searchPath"], VENV)
    return is_same and has_same_sources(wanted, live)


def installed(places: list[str], folder: str) -> dict[str, tuple[str | None, bool]]:
    """Each package's version, and whether it is the venv's own: the image's may differ."""
    found = distributions.find(places).items()
    return {
        name: (distributions.version(path), path.startswith(folder + "/")) for name, path in found
    }


def asked_record(wanted: runtime.Wanted, asked: requirements.Requirements) -> dict[str, Any]:
    sources = wanted.sources(asked.lines)
    return {"digest": asked.digest(), "lines": asked.shown(), "sources": sources}


def fill(wanted: runtime.Wanted, live: dict[str, Any], mirror: str | None) -> dict[str, Any]:
    """Builds the next venv, and returns its record."""
    about, asked = ask(wanted), wanted.requirements()
    names = requirements.names(asked.shown())
    # pip does not remove what is no longer required, and that would hide the image's packages.
    is_superset = set(requirements.names(live["lines"])) <= set(names)
    is_same_python = all(about[key] == live["base"].get(key) for key in ("path", "lib"))
    may_copy = is_superset and is_same_python and has_same_sources(wanted, live)
    if not (may_copy and copy_venv(wanted, set(live["lines"]) - set(asked.shown()), mirror)):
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
        **asked_record(wanted, asked),
        versions={name: version for name, version in versions.items() if version},
        searchPath=[place.replace(NEXT_VENV, VENV, 1).replace(NEXT_SOURCE, "") for place in places],
    )


def copy_venv(wanted: runtime.Wanted, former: set[str], mirror: str | None) -> bool:
    """
    Copies the venv in use, without the packages of the `former` lines: pip has to choose those
    again, also if the new line allows the old version. Returns whether that worked.
    """
    spec = wanted.spec
    if not venv.ask(PYTHON, spec["user"]):
        return False
    shutil.copytree(VENV, NEXT_VENV, symlinks=True, copy_function=link_or_copy)
    names = requirements.names([requirements.unconstrained(line) for line in former])
    stale = sorted(own_packages() & set(names))
    if not stale:
        return True
    command = [*venv.pip_command(spec, mirror, NEXT_PYTHON), "uninstall", "--yes", *stale]
    return as_user.pip(command, spec["user"], 120, pip_config.variables(spec))[0] == 0


def own_packages() -> set[str]:
    return set(distributions.find(files.matching(NEXT_VENV + "/lib/*/site-packages")))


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
    file = asked.file or write_lines(asked.lines, wanted.spec["user"])
    cwd = wanted.ai_service if wanted.is_mac else os.path.dirname(file)
    pip(wanted, ["-r", file], mirror, cwd)
    # pip also skips a URL if the image has that package in the same version.
    direct = requirements.direct(asked.lines)
    skipped = [direct[name] for name in sorted(set(direct) - own_packages())]
    if skipped:
        options = [line for line in asked.lines if line.startswith("-")]
        options = [
            line for line in options if not line.startswith(("-c", "-r", "-e", "--editable"))
        ]
        file = write_lines(options + skipped, wanted.spec["user"])
        pip(wanted, ["--no-deps", "--ignore-installed", "-r", file], mirror, cwd)


def write_lines(lines: list[str], user: str) -> str:
    files.make_dirs(CACHE)
    text = "\n".join(map(logins.in_requirement, lines))
    files.write(logins.REQUIREMENTS, text.encode(), 0o600, user)
    return logins.REQUIREMENTS


def needed_modules(wanted: runtime.Wanted) -> list[str]:
    """With the optional ones that work now: a support service may need them at its next start."""
    spec = wanted.spec
    absent = venv.missing(PYTHON, spec["wanted"], spec["user"])
    modules = {**spec["wanted"], **spec["required"]}
    return [name for name in modules if name in spec["required"] or name not in absent]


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
    modules, needed = {**spec["wanted"], **spec["required"]}, needed_modules(wanted)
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
    user = wanted.spec["user"]
    command = downloads.keeping(venv.pip_install(wanted.spec, mirror, NEXT_PYTHON), user)
    # Packages that are built from source need the image's compilers and CUDA.
    variables = dict(wanted.environment, **pip_config.variables(wanted.spec))
    # On a Mac, pip reads its own configuration, which is in other places.
    seconds, variables = (PIP_SECONDS_ON_MAC, {}) if wanted.is_mac else (PIP_SECONDS, variables)
    code, output = as_user.pip(command + arguments, user, seconds, variables, cwd)
    if code:
        downloads.after_failure(output)
        more = "; the next run reuses the downloads" if code == OUT_OF_TIME else ""
        raise Failed(f"pip: {pip_errors.explain(output)}{more}")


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
