"""Changes modules in memory as they are imported, so that the files of the checkout stay intact."""

from __future__ import annotations

import sys
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType
from typing import Callable, Sequence

Change = Callable[[ModuleType], None]
CHANGES: dict[str, Change] = {}


def after_import(name: str) -> Callable[[Change], None]:
    """Registers a function that gets the module of this name once it is loaded."""
    return lambda change: CHANGES.update({name: change})


class Finder:
    """Finds the modules that have a change, and makes it after loading them."""

    @staticmethod
    def find_spec(
        name: str, path: Sequence[str] | None = None, _target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Returns None for all other modules."""
        spec = PathFinder.find_spec(name, path) if name in CHANGES else None
        if spec is None or spec.loader is None:
            return None
        load = spec.loader.exec_module

        def load_and_change(module: ModuleType) -> None:
            load(module)
            CHANGES[name](module)

        setattr(spec.loader, "exec_module", load_and_change)  # noqa: B010
        return spec


sys.meta_path.insert(0, Finder)
