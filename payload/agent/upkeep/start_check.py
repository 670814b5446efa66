"""
Checks that the daemon's sources could be imported, by parsing them instead of running them. This
script runs with the daemon's interpreter and user, and exchanges JSON on stdin and stdout.

Input: `folder`, the `entry` script in it, and `known` and `parsed` from the previous output.
Output:
- `files` and `known`: the files and the modules that a start of the daemon loads.
- `faults`: files that cannot be read or parsed.
- `missing`: imports of modules that existed before, or that belong in the checkout.
- `unknown`: packages that were never found, each with a file that imports it.
- `parsed`: a cache of each file's imports.
"""

from __future__ import annotations

import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any


def imports_of(path: str, package: str) -> Iterator[tuple[str, bool]]:
    """Yields (name, is_module) per top-level import. The b of `from a import b` gets False."""
    import ast

    with open(path, "rb") as stream:
        tree = ast.parse(stream.read(), path)
    for node in tree.body:
        if isinstance(node, ast.Import):
            yield from ((alias.name, True) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            base_package = package.rsplit(".", node.level - 1)[0] if node.level else ""
            module = ".".join(filter(None, (base_package, node.module)))
            yield module, True
            yield from ((f"{module}.{alias.name}", False) for alias in node.names)


def locate(module: str, roots: list[str]) -> str | None:
    """Returns a module's file in the checkout, or its folder if it is a namespace package."""
    stems = [os.path.join(root, *module.split(".")) for root in roots]
    paths = [stem + end for stem in stems for end in ("/__init__.py", ".py")]
    found = [*filter(os.path.isfile, paths), *filter(os.path.isdir, stems)]
    return found[0] if found else None


def locate_installed(name: str) -> str | None:
    """Returns an installed module's file: "" if it has no file, None if it is not installed."""
    import importlib.util

    try:
        spec = importlib.util.find_spec(name)
    except (ImportError, ValueError):
        return None
    return None if spec is None else (spec.origin or "") if spec.has_location else ""


class Walk:
    def __init__(
        self, folder: str, entry: str, known: set[str], parsed: dict[str, Any] | None = None
    ) -> None:
        # The old and the new cache both map a file's path to (stat fingerprint, imports).
        self.parsed_before = parsed or {}
        self.parsed: dict[str, Any] = {}
        self.roots = [folder, os.path.dirname(entry)]
        self.known_before = known
        self.found: set[str] = set()
        self.files = {entry}
        self.faults: list[str] = []
        self.missing: list[str] = []
        self.unknown: dict[str, str] = {}
        self.queue = [(entry, "")]

    def visit(self, module: str) -> bool:
        """Finds a module and queues its source. Returns False if there is no such module."""
        if module in self.found:
            return True
        parent = module.rpartition(".")[0]
        if parent and not self.visit(parent):
            return False
        path = locate(module, self.roots)
        if path and path.endswith(".py"):
            self.queue.append((path, module if path.endswith("/__init__.py") else parent))
        elif not parent:
            outside = locate_installed(module)
            path = outside if outside or not path else path
        if path is None:
            return False
        self.found.add(module)
        self.files.update([path] if path else [])
        return True

    def imports(self, path: str, package: str) -> list[tuple[str, bool]]:
        """Returns a file's imports, from the cache unless its content or mode has changed."""
        info = os.stat(path)
        stamp = [sys.hexversion, package, info.st_ino, info.st_size, info.st_ctime_ns]
        before, imports = self.parsed_before.get(path, (None, []))
        if before != stamp:
            imports = list(imports_of(path, package))
        self.parsed[path] = stamp, imports
        return list(imports)

    def read(self, path: str, package: str) -> None:
        for module, is_module in self.imports(path, package):
            if not module or self.visit(module):
                continue
            if is_module:
                is_missing = self.was_known(module) or self.lacks_file(module)
            else:
                is_missing = module in self.known_before and self.lacks_attribute(module, path)
            if is_missing:
                self.missing.append(f"{path} imports {module}, which is missing")
            elif is_module and module.partition(".")[0] not in self.found:
                self.unknown.setdefault(module.partition(".")[0], path)

    def was_known(self, module: str) -> bool:
        """Tells whether an earlier check found this module, or its now missing top package."""
        top = module.partition(".")[0]
        return module in self.known_before or (top in self.known_before and top not in self.found)

    def lacks_attribute(self, module: str, importer: str) -> bool:
        """Tells whether `from a import b` would fail now that the submodule a.b is gone."""
        parent, _, name = module.rpartition(".")
        path = locate(parent, self.roots)
        if path is None or path == importer or os.path.isdir(path):
            return path is not None
        with open(path, "rb") as stream:
            return name.encode() not in stream.read()

    def lacks_file(self, module: str) -> bool:
        """Tells whether an unresolved module belongs in the checkout and is no C extension."""
        parent, _, name = module.rpartition(".")
        path = (locate(parent, self.roots) or "") if parent else ""
        folder = os.path.dirname(path) if path.endswith("/__init__.py") else path
        return os.path.isdir(folder) and not any(
            entry.startswith(name + ".") and entry.endswith(".so") for entry in os.listdir(folder)
        )

    def run(self) -> None:
        while self.queue:
            path, package = self.queue.pop()
            try:
                self.read(path, package)
            except OSError as error:
                self.faults.append(f"{path}: {error.strerror}")
            except SyntaxError as error:
                self.faults.append(f"{path}, line {error.lineno}: {error.msg}")
            except ValueError as error:
                self.faults.append(f"{path}: {error}")


def main() -> None:
    import json

    request = json.load(sys.stdin)
    entry = os.path.join(request["folder"], request["entry"])
    walk = Walk(request["folder"], entry, set(request["known"]), request["parsed"])
    walk.run()
    found: dict[str, object] = {"files": sorted(walk.files), "known": sorted(walk.found)}
    found.update(faults=walk.faults, missing=sorted(set(walk.missing)), unknown=walk.unknown)
    found["parsed"] = walk.parsed
    sys.stdout.write("\n" + json.dumps(found) + "\n")


if __name__ == "__main__":
    main()
