"""
Finds the packages that a host's work needs and its venv lacks. It runs in every probe, so it starts
no interpreter, and it reads the deployed code only if a package is missing.
"""

from __future__ import annotations

import os
import re

from agent.python import venv
from agent.system import files, mounts

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from typing import TypedDict

    class Needs(TypedDict):
        """components/ringrift/packages.ts describes the keys."""

        programs: list[str]
        packages: list[str]


# An import that is indented may be optional, or lie in a function that nobody calls.
IMPORT = r"\n(?:import +([\w., ]+)|from +(\.*)([\w.]*) +import\b *(\([^)]*|[\w, ]*))"


def is_installed(package: str, places: list[str]) -> bool:
    """Counts an editable install too, whose files in `places` only name the package."""
    if venv.are_there([package], places):
        return True
    starts = (f"__editable__.{package}-", f"{package}.egg-link")
    return any(
        name.startswith(starts) or (name.startswith(package + "-") and name.endswith(".egg"))
        for place in places
        for name in (entry.name for entry in mounts.list_folder(place))
    )


def imports_of(path: str, ai_service: str) -> Iterator[tuple[str, str]]:
    """Yields each module that a file always imports, after the folder that it is relative to."""
    for plain, dots, module, names in re.findall(IMPORT, "\n" + files.text_of(path)):
        folder = os.path.normpath(path + "/.." * len(dots)) if dots else ai_service
        listed = re.sub(r"#.*|\(", "", plain or names).split(",")
        words = [one.split()[0] for one in listed if one.strip()]
        modules = words if plain else [module, *(f"{module}.{one}" for one in words)]
        yield from ((folder, one.strip(".")) for one in modules)


def files_of(folder: str, module: str) -> Iterator[str]:
    """Yields the paths that a module and its parent packages may have."""
    for part in module.split("."):
        folder += "/" + part
        yield from (folder + ".py", folder + "/__init__.py")


def imported(packages: set[str], programs: list[str], ai_service: str) -> set[str]:
    """Returns those of `packages` that the programs import, also through the checkout's modules."""
    found: set[str] = set()
    paths = [f"{ai_service}/{one}" for one in programs]
    seen = set(paths)
    for path in paths:
        if found == packages:
            break
        if not os.path.isfile(path):
            continue
        for folder, module in imports_of(path, ai_service):
            if folder == ai_service:
                found |= packages & {module.partition(".")[0]}
            paths += [one for one in files_of(folder, module) if one not in seen]
            seen.update(files_of(folder, module))
    return found


def lacking(needs: Mapping[str, Needs], places: list[str], ai_service: str) -> dict[str, list[str]]:
    """Returns the missing packages of each kind of work. `places` is the venv's search path."""
    asked = {package for one in needs.values() for package in one["packages"]}
    absent = {package for package in asked if places and not is_installed(package, places)}
    found = {
        work: imported(absent & set(one["packages"]), one["programs"], ai_service)
        for work, one in needs.items()
    }
    return {work: sorted(packages) for work, packages in found.items() if packages}
