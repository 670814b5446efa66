"""
Finds the packages that the requirements take from the git checkout: wheels, archives and folders.
Their lines stay the same when they change, so each counts by what git records of its files.
"""

from __future__ import annotations

import os
import re

from agent.paths import NEXT_SOURCE
from agent.python import requirements
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Iterable, Iterator

# Python reads an editable folder's code in place, so only these decide what pip installs.
PACKAGING_FILES = ("pyproject.toml", "setup.cfg", "setup.py")
EDITABLE = "-e "
LINE = re.compile(
    r"(?:(?P<editable>-e|--editable)[ =]*|(?P<links>-f|--find-links)[ =]*"
    r"|[\w.-]+ *(?:\[.*?\])? *@ *)?"
    r"['\"]?(?:file:(?://(?:localhost)?)?)?(?P<path>[^;#\['\"]+?) *(?:$| --|[;#\['\"])"
)


class Package:
    """`kind` is "editable", "named", or "offered" for a wheel in a folder of `--find-links`."""

    def __init__(self, path: str, kind: str, marker: str = "") -> None:
        self.path, self.kind, self.marker = path, kind, marker

    def counted(self) -> list[str]:
        """Returns the paths whose change makes pip install something else."""
        is_editable = self.kind == "editable"
        return [f"{self.path}/{name}" for name in PACKAGING_FILES] if is_editable else [self.path]

    def line(self) -> str:
        """
        Returns a line of requirements that asks for it again, whatever characters its path has.
        pip decides whether the marker applies, and which of the offered wheels fits this host.
        """
        from pathlib import Path

        if self.kind == "offered":
            return "==".join(requirements.wheel_of(self.path))
        url = Path(self.path).as_uri()
        if self.kind == "editable":
            return EDITABLE + url
        return f"{url} ; {self.marker}" if self.marker else url


def named_by(line: str, folder: str) -> Iterator[Package]:
    """Yields the packages on this disk that a line names. pip runs in `folder`."""
    found = LINE.match(line)
    if not found or not (found["editable"] or found["links"] or requirements.is_direct(line)):
        return
    path = os.path.normpath(os.path.join(folder, path_in(found)))
    if found["links"]:
        yield from (Package(f"{path}/{name}", "offered") for name in wheels_in(path))
    elif os.path.exists(path):
        yield Package(
            path, "editable" if found["editable"] else "named", requirements.marker_of(line)
        )


def staged_checkout(ai_service: str) -> str | None:
    """Returns the top folder of the checkout, if all files of a fetched commit are staged."""
    top = ai_service
    while not os.path.lexists(f"{NEXT_SOURCE}{top}/.git"):
        if top == os.path.dirname(top):
            return None
        top = os.path.dirname(top)
    return top


def staged_path(path: str, top: str | None) -> str:
    """Makes an absolute path into the checkout `top` name the file of the staged commit."""
    is_inside = top is not None and (os.path.normpath(path) + "/").startswith(top + "/")
    return NEXT_SOURCE + path if is_inside else path


def with_staged_path(line: str, top: str | None) -> str:
    found = top and LINE.match(line, len(line) - len(requirements.unconstrained(line)))
    if not found or staged_path(path_in(found), top) == path_in(found):
        return line
    return str(line[: found.start("path")] + NEXT_SOURCE + line[found.start("path") :])


def path_in(found: re.Match[str]) -> str:
    if "file:" not in found.string:
        return found["path"]
    from urllib.parse import unquote

    return unquote(found["path"])


def wheels_in(folder: str) -> list[str]:
    names = sorted(os.listdir(folder)) if os.path.isdir(folder) else []
    return [name for name in names if name.endswith(".whl")]


class LocalPackages:
    """Has the packages on this disk that the requirements name. pip runs in `folder`."""

    def __init__(self, lines: list[str], folder: str, ai_service: str, user: str) -> None:
        self.packages = [one for line in lines for one in named_by(line, folder)]
        self.ai_service, self.user = ai_service, user

    def key(self, package: Package) -> str:
        """Returns the package's name in a venv's record: its path, marked if it is editable."""
        path = os.path.relpath(package.path.replace(NEXT_SOURCE, "", 1), self.ai_service)
        return EDITABLE + path if package.kind == "editable" else path

    def objects(self) -> dict[str, str]:
        """Maps the key of each package that git tracks to a digest of its files' objects."""
        if not self.packages:
            return {}
        # The import is deferred, because most requirements name no file.
        from agent.git import git, next_source

        repository = git.at(self.ai_service, self.user)
        result = {}
        for package in self.packages:
            paths = in_checkout(package.counted(), repository.path)
            index = next_source.INDEX if package.path.startswith(NEXT_SOURCE) else None
            code, listing = repository.run("ls-files", "-s", "-z", "--", *paths, index=index)
            if paths and not code and listing:
                result[self.key(package)] = files.sha(os.fsencode(listing))[:16]
        return result

    def changed(self, recorded: dict[str, str], versions: dict[str, str | None]) -> list[Package]:
        """Returns those that differ from a venv's record. `versions` says what it has installed."""
        objects = self.objects()
        return [
            one
            for one in self.packages
            if objects.get(self.key(one)) != recorded.get(self.key(one))
            and (one.kind != "offered" or requirements.wheel_of(one.path) in versions.items())
        ]


def editable_code(keys: Iterable[str], ai_service: str, top: str, paths: list[str]) -> list[str]:
    """
    Returns the editable folders among a record's keys, whose code the daemon imports in place.
    It leaves out those of which `paths`, the setting p2p:daemonPaths, names the parts that count.
    """
    folders = [f"{ai_service}/{key[len(EDITABLE) :]}" for key in keys if key.startswith(EDITABLE)]
    parts = [one.lstrip("!") + "/" for one in paths]
    return [
        folder
        for folder in in_checkout(folders, top)
        if folder != "." and not any(part.startswith(folder + "/") for part in parts)
    ]


def in_checkout(paths: list[str], top: str) -> list[str]:
    """Returns the paths from the checkout's root, with links resolved, and drops those outside."""
    staged = os.path.realpath(NEXT_SOURCE)
    real = (os.path.realpath(os.path.realpath(path).replace(staged, "", 1)) for path in paths)
    relative = (os.path.relpath(path, os.path.realpath(top)) for path in real)
    return sorted({path for path in relative if path.partition("/")[0] != ".."})
